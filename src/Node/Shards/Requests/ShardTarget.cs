using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Shards.Requests;

/// <summary>The one shard that a command's keys live on. Redis asks for one slot; one shard is enough here, because a
/// shard is what executes atomically.</summary>
internal readonly record struct ShardTarget(int ShardId, int Slot)
{
    /// <summary>Longest key that every store takes. Unit: bytes.</summary>
    public const int KeyBytesMax = ShardCommands.KeyBytesMax;

    /// <summary>The lowest and the highest slot of the keys. A split between them would break the command.</summary>
    public (int Lowest, int Highest) Span { get; private init; } = (ShardMap.SlotCount, -1);

    /// <summary>Keys of other shards are allowed. The shard and the slot remain those of the first key.</summary>
    public bool MayCross { get; init; }

    public bool IsCross { get; init; }

    /// <summary>Null when there is one; else the error to answer.</summary>
    public static RequestOutcome? Find(
        ShardMap map, CommandSpec spec, ArgumentList arguments, out ShardTarget target, bool mayCross = false)
    {
        // The session record of SHARDSTORE.ONCE lives in one shard, and a bulk load is not meant to be atomic.
        mayCross &= (spec.InnerAt == 0 || spec.Name == "shardstore.deliver") && !spec.Has(CommandFlags.Bulk);
        target = new() { MayCross = mayCross };
        if (spec.InnerAt > 0)
        {
            if (ShardCommands.Table.Unwrap(spec, ref arguments) is not { Keys.Length: > 0 } inner)
                return OnceCommand.InnerRefused;
            spec = inner;
        }
        if (spec.Level > map.Level)
            return $"ERR '{spec.Name}' {CommandLevel.Requirement(spec.Level)}";
        if (spec.HasSingleKey && arguments.Count > 1 && !SortCommand.HasPatterns(spec, arguments))
            return target.Join(map, arguments[1], out target);
        foreach (var (i, _) in spec.KeysOf(arguments))
        {
            var error = target.Join(map, arguments[i], out target);
            if (error != null)
                return error;
        }
        if (spec.Has(CommandFlags.Bulk))
            target = target with { Span = (target.Slot, target.Slot) };
        if (target.MayCross && SortCommand.HasPatterns(spec, arguments))
            target = target with { IsCross = true };
        // The keys cannot be found if their count is invalid. The handler then reports the error, on any shard.
        return target.ShardId == 0 && spec.Keys.Length > 0 && !spec.IsScript ? target.Join(map, [], out target) : null;
    }

    /// <summary>Addresses a request for a replaced shard to the successor that has all of its keys. Otherwise, it
    /// returns the outcome that makes the sender divide the request.</summary>
    public static RequestOutcome? Reassign(ClientRequest request, ImmutableArray<ShardRange> successors)
    {
        if (request.Slot < 0 && request.Spec.Name != ExecCommand.Name)
            return new RequestOutcome.Replaced(successors);
        foreach (var range in successors)
        {
            if (!range.Holds(Math.Max(0, request.Slot)) || !ShardCommands.StaysIn(range, request.Arguments.List))
                continue;
            request.ShardId = range.Id;
            request.Script?.Range = range;
            return null;
        }
        return RequestOutcome.CrossShard;
    }

    /// <summary>Adds a key; the default target joins any shard.</summary>
    public RequestOutcome? Join(ShardMap map, ReadOnlySpan<byte> key, out ShardTarget joined)
    {
        joined = this;
        if (key.Length > KeyBytesMax)
            return ShardCommands.KeyTooLong(key.Length);
        var slot = HashSlot.Of(key);
        var shard = map.ShardOfSlot(slot);
        if (shard == null)
            return RespErrorText.SlotNotServed;
        if (ShardId != 0 && ShardId != shard.Id && !MayCross)
            return RequestOutcome.CrossShard;
        joined = Join(new ShardTarget(shard.Id, slot) { Span = (slot, slot) });
        return null;
    }

    /// <summary>Adds the keys of another command.</summary>
    public ShardTarget Join(ShardTarget other) => ShardId == 0 ? other with { MayCross = MayCross } : this with
    {
        Slot = Slot < 0 ? other.Slot : Slot,
        Span = (Math.Min(Span.Lowest, other.Span.Lowest), Math.Max(Span.Highest, other.Span.Highest)),
        IsCross = IsCross || other.IsCross || other.ShardId != ShardId,
    };

    public void Address(ClientRequest request)
    {
        (request.ShardId, request.Slot, request.Forwarding.MayCrossShards) = (ShardId, Slot, MayCross);
        request.Forwarding.IsCrossShard = IsCross || (MayCross && request.Script?.Reach == ScriptReach.OtherShards);
    }

    /// <summary>For a command that covers all keys.</summary>
    public static ShardTarget OfAllSlots(ShardMap map) => new(map.Shards.IsEmpty ? 0 : map.Shards[0].Id, -1)
    {
        Span = (0, ShardMap.SlotCount - 1),
        IsCross = map.Shards.Length > 1,
    };
}
