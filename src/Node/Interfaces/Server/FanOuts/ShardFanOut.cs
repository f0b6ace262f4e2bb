using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.FanOuts;

/// <summary>Sends the same command to several shards, and to the successors of one that has been replaced.</summary>
internal sealed class ShardFanOut(
    ConnectionSession session, ClientRequest parent, RespArguments command, Action<ShardFanOut, RespWriter> merge)
    : FanOut(session, parent)
{
    private readonly UserRights? _rights = session.Account?.Rights;
    private readonly Dictionary<int, ShardRange> _asked = [];
    private readonly List<ShardRange> _successors = [];

    /// <summary>If this is set, only the successor that holds this slot is asked.</summary>
    public int? Slot { get; init; }

    /// <summary>Omits the shards that fail. An exception still fails the request, so that it is reported.</summary>
    public bool OmitsUnavailable { get; init; }

    /// <summary>The shards that this node answers for, in the order of their slots. They include those that the map
    /// gives it during an election, or FLUSHALL would keep their keys. A client that asks one node after the other
    /// would also miss a shard that moves, unless those led within <paramref name="ledWithin"/> are added.</summary>
    public static ImmutableArray<ShardRange> OwnShards(ConnectionSession session, TimeSpan ledWithin = default)
    {
        var (cluster, map) = (session.Server.Cluster, session.Map);
        if (session.IsStandalone)
            return [.. map.Shards.Select(shard => shard.Range)];
        var led = ledWithin == default ? cluster.LedShards : cluster.LedShards.Union(cluster.LedWithin(ledWithin));
        var own = map.Shards.Where(shard => ShardAvailability.OwnerOf(cluster, shard) == cluster.SelfNode);
        return [.. led.SelectMany(map.Successors).Concat(own).Select(shard => shard.Range).Distinct()
            .OrderBy(range => range.FirstSlot)];
    }

    public void Start(params IEnumerable<ShardRange> shards)
    {
        Ask(shards);
        Continue();
    }

    /// <summary>Sends the command only to the shard of its keys.</summary>
    public void Start(ShardTarget target)
    {
        Session.Submit(AddPart(target.ShardId), target);
        Continue();
    }

    public ShardRange RangeOf(ClientRequest part) => _asked[part.ShardId];

    protected override bool Keeps(ClientRequest part)
    {
        if (part.Outcome is RequestOutcome.Replaced { Successors: var successors })
        {
            _successors.AddRange(successors);
            Ask(successors.Where(range => Slot is not { } slot || range.Holds(slot)));
            return false;
        }
        // A shard that has moved without being followed is left to its new leader.
        return part is not { Slot: < 0, Outcome: RequestOutcome.NotLeader }
            && !(OmitsUnavailable && part.IsError && part.Failure is null);
    }

    protected override ClientRequest? FindFailure()
    {
        // One parent of a merge may have answered before its seal. The child's answer covers it.
        Parts.RemoveAll(part => _successors.Exists(other => other.Id > part.ShardId && other.Holds(RangeOf(part))));
        return base.FindFailure();
    }

    protected override void Merge(RespWriter reply)
    {
        if (_rights is { } rights && !rights.HasAllKeysIn(DatabaseSet.Of(Parent.Database)))
            Parts.ForEach(part => RemoveHiddenKeys(part, rights));
        merge(this, reply);
    }

    private void Ask(IEnumerable<ShardRange> shards)
    {
        foreach (var shard in shards.Where(shard => _asked.TryAdd(shard.Id, shard)))
            Session.Submit(AddPart(shard.Id));
    }

    private ClientRequest AddPart(int shardId)
    {
        var part = AddPart(AllCommands.Table.Resolve(command.List)!, command.List);
        (part.ShardId, part.Reply.Protocol) = (shardId, 2);
        return part;
    }

    private static void RemoveHiddenKeys(ClientRequest part, UserRights rights)
    {
        if (part.Spec.Name is not ("keys" or "shardstore.scan" or "shardstore.slotkeys"))
            return;
        var reply = part.Reply.Written.ToArray();
        var at = 0;
        // A page of SCAN begins with its cursor.
        if (reply[0] == ':')
            ReadNumber(reply, ref at);
        var head = at;
        var left = ReadNumber(reply, ref at);
        var kept = new RespWriter(reply.Length);
        var count = 0;
        for (; left > 0; left--)
        {
            var start = at;
            var length = (int)ReadNumber(reply, ref at);
            at += length + 2;
            if (!rights.MaySee(reply.AsSpan(at - 2 - length, length), DatabaseSet.Of(part.Database)))
                continue;
            kept.WriteRaw(reply.AsSpan(start..at));
            count++;
        }
        part.Reply.Truncate(head);
        part.Reply.WriteArrayHeader(count);
        part.Reply.WriteRaw(kept.Written);
    }
}
