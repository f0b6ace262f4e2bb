using System.Text;

namespace ShardStore.Engine;

/// <summary>How far a consumer group is behind in a destination.</summary>
/// <param name="Name">With escapes for bytes that cannot be shown.</param>
/// <param name="Lag">The entries from the oldest that it has not read or acknowledged to the end.</param>
/// <param name="AgeMs">The age of that entry.</param>
/// <param name="Missed">The entries that were trimmed before it read or acknowledged them, as far as that is known.
/// </param>
public sealed record GroupLag(string Name, long Lag, long AgeMs, long Missed);

/// <summary>One partition of a change stream, as its shard has it.</summary>
public sealed record DestinationState(long Definition, int Partition)
{
    /// <summary>Those that are furthest behind are reported.</summary>
    private const int GroupsMax = 100;

    /// <summary>The shard accepts the batches of the definition.</summary>
    public bool IsDefined { get; init; }

    /// <summary>The key holds something to which the definition cannot append.</summary>
    public bool IsOccupied { get; init; }

    public long Length { get; init; }
    public long Bytes { get; init; }
    public long LastSequence { get; init; }
    public IReadOnlyList<GroupLag> Groups { get; init; } = [];

    /// <summary>May read from the disk.</summary>
    public static DestinationState Read(ShardStateMachine shard, ChangeDefinition definition, int partition, long nowMs)
    {
        var keys = new KeyReader(shard.Store) { NowMs = nowMs, Database = definition.DestinationDatabase() };
        var key = Encoding.UTF8.GetBytes(definition.DestinationOf(partition));
        var state = new DestinationState(definition.Id, partition)
        {
            IsDefined = shard.Outboxes.Find(definition.Id) is not null,
        };
        var exists = keys.TryRead(key);
        if (!exists || keys.Record.Type != KeyType.Stream)
            return state with { IsOccupied = exists };
        var (context, bytes) = (new ReadContext(keys), keys.Record.StoredBytes);
        var stream = StreamValue.Open(context, key);
        List<GroupLag> groups = [];
        for (long rank = stream.Groups.Start, end = stream.Groups.End; rank < end; rank++)
            groups.Add(LagOf(stream, rank, nowMs));
        state = state with
        {
            IsOccupied = !ChangeDestination.IsUnused(stream) && !stream.Positions.BelongTo(definition),
            Length = stream.Count,
            Bytes = bytes,
            LastSequence = stream.AddedCount,
            Groups = [.. groups.OrderByDescending(group => (group.Missed, group.Lag)).Take(GroupsMax)],
        };
        context.EndCommand();
        return state;
    }

    private static GroupLag LagOf(StreamValue stream, long rank, long nowMs)
    {
        var name = Resp.RespErrorText.Show(stream.Groups.NameAt(rank));
        var group = ConsumerGroup.At(stream, rank);
        var next = stream.RankAfter(group.LastDeliveredId);
        var missed = next > 0 || group.ReadCount == StreamValue.Unknown ? 0
            : Math.Max(0, stream.AddedCount - stream.Count - group.ReadCount);
        if (group.Pending.Count > 0)
            stream.Find(group.Pending.IdAt(group.Pending.Start), out next);
        var ageMs = next < stream.Count ? Math.Max(0, nowMs - (long)stream.IdAt(next).Ms) : 0;
        return new GroupLag(name, stream.Count - next, ageMs, missed + StreamRetention.CountLost(group));
    }
}
