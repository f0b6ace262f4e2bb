using System.Buffers.Binary;

namespace ShardStore.Storage.Faster;

/// <summary>Takes a record's bytes out of the log while the store's thread may be writing over them. All checks come
/// after that, on the copy.</summary>
internal sealed class RecordCopy
{
    private readonly byte[] _head = new byte[RecordCodec.HeadBytes];
    private RecordBuffer _into = null!;
    private byte _wanted;
    private int _start;
    private int _headBytes;
    private int _valueBytes;

    /// <summary>The next record is a whole one or a head.</summary>
    public void Begin(RecordBuffer into) => Begin(into, RecordCodec.FormatWhole, 0);

    /// <summary>The next record is a part, which goes into the value from <paramref name="start"/> on.</summary>
    public void BeginPart(RecordBuffer into, int start) => Begin(into, RecordCodec.FormatPart, start);

    /// <summary>The next record is only looked up.</summary>
    public void BeginWithoutValue() => Begin(_into, wanted: 0, 0);

    public void Take(ReadOnlySpan<byte> stored)
    {
        if (_wanted == 0)
            return;
        _headBytes = _valueBytes = 0;
        stored[..Math.Min(stored.Length, _head.Length)].CopyTo(_head);
        if (stored.Length == RecordCodec.HeadBytes && _head[0] == RecordCodec.FormatHead)
            _headBytes = RecordCodec.HeadBytes;
        if (stored.Length < RecordCodec.HeaderBytes || _head[0] != _wanted)
            return;
        _headBytes = RecordCodec.HeaderBytes;
        ReadOnlySpan<byte> value = stored[RecordCodec.HeaderBytes..];
        if (_wanted == RecordCodec.FormatWhole)
            _into.Reset(value.Length, BinaryPrimitives.ReadInt64LittleEndian(_head.AsSpan(16)),
                BinaryPrimitives.ReadUInt64LittleEndian(_head.AsSpan(8)));
        if (value.Length > _into.Length - _start)
            return;
        value.CopyTo(_into.From(_start));
        _valueBytes = value.Length;
    }

    /// <summary>False when the copy is not a record as it was written, of the wanted kind.</summary>
    public bool TryCheck(ReadOnlySpan<byte> storedKey, out RecordHeader header) =>
        RecordHeader.TryRead(storedKey, _head.AsSpan(0, _headBytes), _into.From(_start)[.._valueBytes], out header)
        && (header.Format == _wanted || (header.Format, _wanted) == (RecordCodec.FormatHead, RecordCodec.FormatWhole));

    private void Begin(RecordBuffer into, byte wanted, int start)
    {
        _into = into;
        _wanted = wanted;
        _start = start;
        _headBytes = 0;
        _valueBytes = 0;
    }
}
