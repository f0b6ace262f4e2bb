using System.Buffers;
using System.Buffers.Binary;
using ShardStore.Node.Network.Transport;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Replication;

/// <summary>The values are on the wire: never renumber.</summary>
public enum SnapshotMessageType : byte { Offer = 1, Chunk = 2, Progress = 3, Done = 4, Order = 5, Report = 6 }

/// <summary>The values are on the wire: never renumber.</summary>
public enum SnapshotOutcome : byte { Failed = 0, Installed = 1, SourceCorrupt = 2 }

/// <summary>Who a snapshot message is about: the same in each of them.</summary>
public readonly record struct SnapshotKey(ulong Group, ReplicaId To, ulong Transfer);

/// <summary>What the leader offers a replica that its log no longer reaches.</summary>
public sealed record SnapshotOffer(
    SnapshotKey Key, ReplicaId From, CheckpointState State, ulong ContentHash, long TotalBytes, int ChunkCount);

/// <summary>Snapshot traffic as bytes of the bulk channel: version, type, key, then the fields of the type. Chunks
/// protect themselves; the rest is protected by the frame's checksum.</summary>
public static class SnapshotMessages
{
    public const ulong Channel = LinkTraffic.CopyChannel;
    private const byte Version = 1;
    private const int KeyBytes = 2 + 8 + 8 + 8;

    public static byte[] Offer(SnapshotOffer offer)
    {
        var writer = Begin(SnapshotMessageType.Offer, offer.Key);
        Put(writer, offer.From.Value);
        Put(writer, offer.State.AppliedIndex);
        Put(writer, offer.State.AppliedTerm);
        Put(writer, (ulong)offer.State.ClockMs);
        Put(writer, offer.ContentHash);
        Put(writer, (ulong)offer.TotalBytes);
        Put(writer, (ulong)offer.ChunkCount);
        writer.Write(offer.State.Configuration);
        return writer.WrittenSpan.ToArray();
    }

    /// <summary>Begins anew in <paramref name="writer"/>; the chunk is appended by the caller.</summary>
    public static void Chunk(ArrayBufferWriter<byte> writer, SnapshotKey key, int number)
    {
        writer.ResetWrittenCount();
        PutHead(writer, SnapshotMessageType.Chunk, key);
        Put(writer, (ulong)number);
    }

    /// <summary>"Everything before <paramref name="nextChunk"/> is safe here": acknowledgement and credit.</summary>
    public static byte[] Progress(SnapshotKey key, int nextChunk, long verifiedBytes) =>
        Numbers(SnapshotMessageType.Progress, key, (ulong)nextChunk, (ulong)verifiedBytes);

    public static byte[] Done(SnapshotKey key, SnapshotOutcome outcome) =>
        Numbers(SnapshotMessageType.Done, key, (ulong)outcome);

    public static byte[] Order(SnapshotKey key, CopyOrder order) =>
        Numbers(SnapshotMessageType.Order, key, order.Source.Value, order.AtLeast.Value, order.IsFirst ? 1UL : 0UL);

    public static byte[] Report(SnapshotKey key, CopyReport report) => Numbers(
        SnapshotMessageType.Report, key, (ulong)report.State, report.Index.Value, (ulong)report.AcknowledgedBytes,
        (ulong)report.TotalBytes, (ulong)report.WireBytes, (ulong)report.VerifiedBytes, (ulong)report.Limit);

    /// <summary>Null if the body is too short.</summary>
    public static CopyOrder? ReadOrder(ReadOnlyMemory<byte> body) => body.Length < 3 * 8 ? null : new CopyOrder(
        new ReplicaId(ReadNumber(body)), new LogIndex(ReadNumber(body[8..])), ReadNumber(body[16..]) == 1);

    /// <inheritdoc cref="ReadOrder"/>
    public static CopyReport? ReadReport(ReadOnlyMemory<byte> body) => body.Length < 7 * 8 ? null : new CopyReport(
        (CopyState)ReadNumber(body), new LogIndex(ReadNumber(body[8..])), (long)ReadNumber(body[16..]),
        (long)ReadNumber(body[24..]), (long)ReadNumber(body[32..]))
    {
        VerifiedBytes = (long)ReadNumber(body[40..]),
        Limit = (CopyLimit)ReadNumber(body[48..]) is var limit && Enum.IsDefined(limit) ? limit : default,
    };

    /// <summary>False for bytes that are no snapshot message of this version.</summary>
    public static bool TryReadHead(
        ReadOnlyMemory<byte> bytes, out SnapshotMessageType type, out SnapshotKey key, out ReadOnlyMemory<byte> body)
    {
        (type, key, body) = (default, default, default);
        if (bytes.Length < KeyBytes + 8 || bytes.Span[0] != Version)
            return false;
        type = (SnapshotMessageType)bytes.Span[1];
        key = new SnapshotKey(
            BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span[2..]),
            new ReplicaId(BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span[10..])),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span[18..]));
        body = bytes[KeyBytes..];
        return Enum.IsDefined(type);
    }

    public static ulong ReadNumber(ReadOnlyMemory<byte> body) => BinaryPrimitives.ReadUInt64LittleEndian(body.Span);

    public static bool TryReadOffer(SnapshotKey key, ReadOnlyMemory<byte> body, out SnapshotOffer? offer)
    {
        offer = null;
        if (body.Length < 7 * 8)
            return false;
        var fields = new ulong[7];
        for (var i = 0; i < fields.Length; i++)
            fields[i] = BinaryPrimitives.ReadUInt64LittleEndian(body.Span[(i * 8)..]);
        var state = new CheckpointState(fields[1], fields[2], body[(7 * 8)..].ToArray(), (long)fields[3]);
        if (fields[5] > long.MaxValue || fields[6] is 0 or > int.MaxValue)
            return false;
        offer = new SnapshotOffer(key, new ReplicaId(fields[0]), state, fields[4], (long)fields[5], (int)fields[6]);
        return true;
    }

    private static byte[] Numbers(SnapshotMessageType type, SnapshotKey key, params ReadOnlySpan<ulong> numbers)
    {
        var writer = Begin(type, key);
        foreach (var number in numbers)
            Put(writer, number);
        return writer.WrittenSpan.ToArray();
    }

    private static ArrayBufferWriter<byte> Begin(SnapshotMessageType type, SnapshotKey key)
    {
        var writer = new ArrayBufferWriter<byte>(256);
        PutHead(writer, type, key);
        return writer;
    }

    private static void PutHead(ArrayBufferWriter<byte> writer, SnapshotMessageType type, SnapshotKey key)
    {
        writer.Write([Version, (byte)type]);
        Put(writer, key.Group);
        Put(writer, key.To.Value);
        Put(writer, key.Transfer);
    }

    private static void Put(ArrayBufferWriter<byte> writer, ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(writer.GetSpan(8), value);
        writer.Advance(8);
    }
}
