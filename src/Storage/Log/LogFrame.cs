using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Log;

/// <summary>A batch as bytes, in a buffer that is used again, with the place of each record in it. Large payloads are
/// not copied into the buffer: they are written from where they are. For an encrypted log they are copied, because the
/// buffer is encrypted in place.</summary>
internal sealed class LogFrame(ulong salt, bool isEncrypted)
{
    private const int BytesMin = 64 * 1024;
    private const int BytesKept = 8 * 1024 * 1024;
    private const long LargeRecordBytes = 32 * 1024;
    private const int ApartBytesMin = 1024 * 1024;

    private readonly List<int> _offsets = [];
    private readonly List<(int At, ReadOnlyMemory<byte> Payload)> _apart = [];
    private byte[] _bytes = new byte[BytesMin];
    private int _used;
    private int _records;
    private ulong _sequence;

    public int Length { get; private set; }

    private Span<byte> Body => _bytes.AsSpan(LogFormat.BatchHeaderBytes.._used);

    /// <summary>Offset of a record from the start of the frame.</summary>
    public int OffsetOf(int record) => _offsets[record];

    public void Begin(long recordBytes)
    {
        var bytes = recordBytes + LogFormat.BatchHeaderBytes + LogFormat.AlignmentMax;
        if (bytes > LogFormat.BatchBytesMax)
            throw new ArgumentException($"a batch of {bytes} bytes is too large; the limit is "
                + $"{LogFormat.BatchBytesMax}");
        // A rare huge batch must not hold its memory for ever.
        if (_bytes.Length > BytesKept)
            _bytes = new byte[BytesMin];
        _offsets.Clear();
        _apart.Clear();
        _records = 0;
        _used = Length = LogFormat.BatchHeaderBytes;
    }

    public void Add(in LogOperation operation, ulong sequence)
    {
        _offsets.Add(Length);
        LogRecordCodec.WriteHeader(Take(LogFormat.RecordHeaderBytes), salt, sequence, operation);
        if (operation.Payload.Length < ApartBytesMin || isEncrypted)
        {
            operation.Payload.Span.CopyTo(Take(operation.Payload.Length));
        }
        else
        {
            _apart.Add((_used, operation.Payload));
            Length += operation.Payload.Length;
        }
        _records++;
    }

    public void End(ulong sequence)
    {
        Take(-Length & ((isEncrypted ? LogFormat.AlignmentMax : LogFormat.Alignment) - 1)).Clear();
        _sequence = sequence;
    }

    /// <summary>May be called only once for a batch.</summary>
    public void WriteTo(IFile file, long offset)
    {
        // The header counts the non-zero bytes that the disk gets, so the body must be encrypted before it.
        var encrypted = file as EncryptedFile;
        encrypted?.Cipher.Encrypt(offset + LogFormat.BatchHeaderBytes, Body);
        WriteHeader();
        encrypted?.Cipher.Encrypt(offset, _bytes.AsSpan(0, LogFormat.BatchHeaderBytes));
        WriteStored(encrypted?.Ciphertext ?? file, offset);
    }

    private void WriteHeader()
    {
        var nonZeroBytes = LogFormat.CountNonZero(Body);
        foreach (var (_, payload) in _apart)
            nonZeroBytes += LogFormat.CountNonZero(payload.Span);
        LogFormat.WriteBatchHeader(
            _bytes, salt, new(_sequence, _records, Length - LogFormat.BatchHeaderBytes, nonZeroBytes));
    }

    private void WriteStored(IFile file, long offset)
    {
        if (_apart.Count == 0)
        {
            file.Append(offset, _bytes.AsSpan(0, _used), hasLargeRecords: _used > _records * LargeRecordBytes);
            return;
        }
        var from = 0;
        foreach (var (at, payload) in _apart)
        {
            offset = Write(file, offset, _bytes.AsSpan(from, at - from));
            offset = Write(file, offset, payload.Span);
            from = at;
        }
        Write(file, offset, _bytes.AsSpan(from, _used - from));
    }

    private static long Write(IFile file, long offset, ReadOnlySpan<byte> bytes)
    {
        if (!bytes.IsEmpty)
            file.WriteAt(offset, bytes);
        return offset + bytes.Length;
    }

    private Span<byte> Take(int count)
    {
        if (_bytes.Length - _used < count)
            Array.Resize(ref _bytes, (int)Math.Max((long)_used + count, Math.Min(2L * _bytes.Length, Array.MaxLength)));
        _used += count;
        Length += count;
        return _bytes.AsSpan(_used - count, count);
    }
}
