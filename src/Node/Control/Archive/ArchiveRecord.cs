using System.Buffers.Binary;

namespace ShardStore.Node.Control.Archive;

/// <summary>One record of a blob: a log entry with its index, or a chunk of a snapshot with its number. An entry that
/// only concerns Raft has an empty payload.
/// <code>shard:4 number:8 length:4 payload</code></summary>
internal readonly record struct ArchiveRecord(int Shard, ulong Number, ReadOnlyMemory<byte> Payload)
{
    public const int HeaderBytes = 16;

    public static async ValueTask<ArchiveRecord> ReadAsync(BlobReader from)
    {
        var header = await from.ReadAsync(HeaderBytes);
        var payload = await from.ReadAsync(BinaryPrimitives.ReadInt32LittleEndian(header.Span[12..]));
        var shard = BinaryPrimitives.ReadInt32LittleEndian(header.Span);
        return new ArchiveRecord(shard, BinaryPrimitives.ReadUInt64LittleEndian(header.Span[4..]), payload);
    }

    /// <summary>The caller lends a buffer of <see cref="HeaderBytes"/>.</summary>
    public async ValueTask WriteAsync(BlobWriter into, byte[] header, CancellationToken stop)
    {
        BinaryPrimitives.WriteInt32LittleEndian(header, Shard);
        BinaryPrimitives.WriteUInt64LittleEndian(header.AsSpan(4), Number);
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(12), Payload.Length);
        await into.WriteAsync(header, stop);
        await into.WriteAsync(Payload, stop);
    }
}
