using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Backup;

/// <summary>An entry that has not been acknowledged. It has no consumer if XNACK has released it.</summary>
internal readonly record struct PendingEntry(StreamId Id, KvBytes? Consumer, long DeliveredMs, long DeliveryCount);

internal sealed record StreamGroup(KvBytes Name, StreamId LastDeliveredId, long ReadCount)
{
    /// <summary>The time at which each consumer was last seen.</summary>
    public Dictionary<KvBytes, long> Consumers { get; } = [];

    public List<PendingEntry> Pending { get; } = [];
}

/// <summary>Everything in a stream except its entries.</summary>
internal sealed class StreamState(int dumpBytesMax = StreamState.DumpBytesMax) : RdbVisitor
{
    private const int DumpBytesMax = 8 << 20;

    /// <summary>The most that a group, a consumer or a pending entry takes in a dump, without its name.</summary>
    private const int ItemBytes = 50;

    private KvBytes? _consumer;
    private long _bytes;

    public StreamId LastId { get; private set; }
    public StreamId MaxDeletedId { get; private set; }
    public long AddedCount { get; private set; }
    public List<StreamGroup> Groups { get; } = [];

    /// <summary>One RESTORE can carry the groups. No other command sets the times at which consumers were seen.
    /// </summary>
    public bool FitsIntoDump => _bytes <= dumpBytesMax;

    public static RespReply Field(RespReply map, string name) =>
        map.Items.ToArray().Chunk(2).First(pair => pair[0].Text == name)[1];

    /// <summary>Takes everything but the pending entries from a reply of XINFO STREAM FULL.</summary>
    public void AddReport(RespReply stream)
    {
        OnCounters(IdOf(Field(stream, "last-generated-id")), IdOf(Field(stream, "max-deleted-entry-id")),
            Field(stream, "entries-added").Integer);
        foreach (var group in Field(stream, "groups").Items.Span)
        {
            var (name, readCount) = (Field(group, "name").Bytes, Field(group, "entries-read"));
            OnGroup(name.Span, IdOf(Field(group, "last-delivered-id")), readCount.IsNull ? null : readCount.Integer);
            foreach (var consumer in Field(group, "consumers").Items.Span)
                OnConsumer(Field(consumer, "name").Bytes.Span, Field(consumer, "seen-time").Integer);
        }
    }

    public override void OnCounters(StreamId lastId, StreamId maxDeletedId, long addedCount) =>
        (LastId, MaxDeletedId, AddedCount) = (lastId, maxDeletedId, addedCount);

    public override void OnGroup(ReadOnlySpan<byte> name, StreamId lastDeliveredId, long? readCount)
    {
        Groups.Add(new StreamGroup(name.ToArray(), lastDeliveredId, readCount ?? -1));
        _bytes += ItemBytes + name.Length;
    }

    public override void OnConsumer(ReadOnlySpan<byte> name, long seenMs)
    {
        _consumer = name.IsEmpty && seenMs == 0 ? null : new KvBytes?(name.ToArray());
        if (_consumer is { } consumer)
            Groups[^1].Consumers[consumer] = seenMs;
        _bytes += ItemBytes + name.Length;
    }

    public override void OnPending(StreamId id, long deliveredMs, long deliveryCount) =>
        Add(_consumer is null || (_consumer.Value.Length == 0 && deliveredMs == 0)
            ? new PendingEntry(id, null, 0, deliveryCount) : new(id, _consumer, deliveredMs, deliveryCount));

    private static StreamId IdOf(RespReply text) => StreamId.Parse(text.Bytes.Span);

    private void Add(PendingEntry entry)
    {
        Groups[^1].Pending.Add(entry);
        _bytes += ItemBytes;
    }
}
