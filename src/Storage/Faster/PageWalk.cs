using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ShardStore.Storage.Faster;

/// <summary>Enumerates the records in a part of one log page. The part must begin and end between records.</summary>
internal ref struct PageWalk(ReadOnlySpan<byte> bytes, long address, string directory)
{
    private ReadOnlySpan<byte> _rest = bytes;

    /// <summary>The address that follows the last record returned, or the end of the part.</summary>
    public long Next { get; private set; } = address;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryNext(out RawRecord record)
    {
        record = default;
        while (_rest.Length >= RawRecord.InfoBytes && MemoryMarshal.Read<long>(_rest) == 0)
            Skip(RawRecord.InfoBytes);
        if (_rest.IsEmpty)
            return false;
        if (RawRecord.TryParse(_rest, Next, out record) > _rest.Length)
            throw new StorageCorruptException(directory, Next, "a record that fits in its page");
        Skip(record.Bytes);
        return true;
    }

    private void Skip(int length)
    {
        _rest = _rest[length..];
        Next += length;
    }
}
