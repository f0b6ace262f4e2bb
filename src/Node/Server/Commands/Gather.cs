using System.Buffers.Text;
using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.Forwarding;
using ShardStore.Node.Replication;
using ShardStore.Node.Requests;
using ShardStore.Node.Routing;
using ShardStore.Node.Users;
using ShardStore.Resp;

namespace ShardStore.Node.Server.Commands;

/// <summary>One client request answered from several internal ones. When the last of them is complete the replies
/// are merged, on whatever thread that is.</summary>
internal sealed class Gather : IRequestOwner
{
    private readonly ServerState _server;
    private readonly ForwardedClient? _forwarding;
    private readonly ClientRequest _parent;
    private readonly UserRights? _rights;
    private readonly Action<Gather, RespWriter> _merge;
    private readonly Lock _gate = new();
    private readonly Dictionary<int, ShardRange> _asked = [];
    private readonly List<ShardRange> _successors = [];
    private int _left;

    private Gather(ConnectionSession session, ClientRequest parent, Action<Gather, RespWriter> merge)
    {
        (_server, _forwarding) = (session.Server, session.Forwarding);
        _rights = session.Account?.Rights;
        _parent = parent;
        _merge = merge;
    }

    public List<ClientRequest> Children { get; } = [];
    /// <summary>If a shard has been replaced, only the successor with this slot is asked. Null asks all.</summary>
    private int? Slot { get; init; }

    private bool OmitsUnavailable { get; init; }

    public bool IsGone => _parent.IsAbandoned;

    public ReplyBudget? ReplyBudget => _parent.Reply.Budget;

    /// <summary>Shards that this node answers for, by slot: those it leads, and those that the map gives it while their
    /// leader is still being found. The latter wait for it; left out, FLUSHALL would say OK and keep their keys.
    /// </summary>
    /// <param name="session">Has the map.</param>
    /// <param name="ledWithin">Adds those that it led so shortly ago: a client that asks one node after the other would
    /// miss what moves to a node that it has asked already.</param>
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

    /// <summary>Sends the command to every shard this node answers for.</summary>
    public static void FromOwnShards(
        ConnectionSession session, ClientRequest parent, RespArguments command, Action<Gather, RespWriter> merge,
        TimeSpan ledWithin = default) =>
        new Gather(session, parent, merge).AskAll(session, command, OwnShards(session, ledWithin));

    /// <summary>Like <see cref="FromOwnShards"/>, but omits the shards that reply with an error. An exception
    /// still fails the request, so that it is reported.</summary>
    public static void FromAvailableShards(
        ConnectionSession session, ClientRequest parent, RespArguments command, Action<Gather, RespWriter> merge) =>
        new Gather(session, parent, merge) { OmitsUnavailable = true }.AskAll(session, command, OwnShards(session));

    /// <summary>Sends a command without keys to a shard, or to the successor that holds the slot.</summary>
    public static void FromSlot(
        ConnectionSession session, ClientRequest parent, RespArguments command, (ShardRange Shard, int Slot) target,
        Action<Gather, RespWriter> merge)
    {
        var gather = new Gather(session, parent, merge) { Slot = target.Slot };
        gather.AddChild(command.List, target.Shard);
        gather.Submit(session);
    }

    /// <summary>Sends a command to the shard of its keys.</summary>
    public static void FromShard(
        ConnectionSession session, ClientRequest parent, RespArguments command, ShardTarget target,
        Action<Gather, RespWriter> merge)
    {
        var gather = new Gather(session, parent, merge);
        gather.Children.Add(gather.NewChild(command.List, target.ShardId));
        gather._left = 1;
        session.Submit(gather.Children[0], target);
    }

    public ShardRange RangeOf(ClientRequest child) => _asked[child.ShardId];

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        if (HasMoved(request) && _server.Cluster.Map.Level > 0)
        {
            AskElsewhere(request);
            return;
        }
        if (request.Slot < 0 && ReplacedShards.SuccessorsIn(request.Reply.Written) is [_, ..] successors)
            AskSuccessors(request, successors);
        Leave();
    }

    /// <summary>The integer that starts behind <paramref name="at"/>'s type byte; moves behind its line.</summary>
    public static long ReadNumber(ReadOnlySpan<byte> reply, ref int at)
    {
        if (!Utf8Parser.TryParse(reply[(at + 1)..], out long value, out var used))
            throw new InvalidDataException($"A shard's reply has no number at byte {at + 1}.");
        at += 1 + used + 2;
        return value;
    }

    private static bool IsError(ClientRequest child) => child.Reply.Written.StartsWith("-"u8);

    private static bool HasMoved(ClientRequest child) =>
        child.Slot < 0 && child.Reply.Written.StartsWith("-MOVED "u8);

    private void AskAll(ConnectionSession session, RespArguments command, ImmutableArray<ShardRange> shards)
    {
        foreach (var shard in shards)
            AddChild(command.List, shard);
        Submit(session);
    }

    /// <summary>The shard was handed over meanwhile.</summary>
    private void AskElsewhere(ClientRequest child)
    {
        var again = NewChild(child.Arguments.List, child.ShardId);
        lock (_gate)
            Children[Children.IndexOf(child)] = again;
        _server.Router.SubmitElsewhere(again);
    }

    private void AskSuccessors(ClientRequest child, ImmutableArray<ShardRange> successors)
    {
        ClientRequest[] added;
        lock (_gate)
        {
            Children.Remove(child);
            _successors.AddRange(successors);
            added =
            [
                .. successors
                    .Where(range => !_asked.ContainsKey(range.Id) && (Slot is not { } slot || range.Holds(slot)))
                    .Select(range => AddChild(child.Arguments.List, range)),
            ];
        }
        Interlocked.Add(ref _left, added.Length);
        foreach (var request in added)
        {
            (request.ReadOnlyConnection, request.Level) = (true, child.Level);
            if (_forwarding is not null)
                _forwarding.Submit(request);
            else
                _server.Router.Submit(request);
        }
    }

    private ClientRequest AddChild(ArgumentList command, ShardRange shard)
    {
        _asked.Add(shard.Id, shard);
        Children.Add(NewChild(command, shard.Id));
        return Children[^1];
    }

    private ClientRequest NewChild(ArgumentList command, int shard)
    {
        var child = new ClientRequest(this);
        child.Prepare(protocol: 2);
        child.Arguments.AddAll(command);
        child.Spec = AllCommands.Table.Resolve(command)!;
        child.IsWrite = child.Spec.IsWrite;
        child.ShardId = shard;
        child.SubmittedMicros = _parent.SubmittedMicros;
        return child;
    }

    private void Submit(ConnectionSession session)
    {
        // One more than there are, so that completions during the loop cannot finish early.
        _left = Children.Count + 1;
        foreach (var child in Children.ToArray())
            session.Submit(child);
        Leave();
    }

    private void Leave()
    {
        if (Interlocked.Decrement(ref _left) == 0)
            Finish();
    }

    /// <summary>One parent of a merge may have answered before its seal. The child's answer covers it.</summary>
    private bool IsSuperseded(ClientRequest child) => _asked.TryGetValue(child.ShardId, out var range)
        && _successors.Exists(other => other.Id > range.Id && other.Holds(range));

    private void Finish()
    {
        var answered = Children.ToArray();
        // Where a node of the release before is asked too, a shard that was handed over is left to its new leader.
        Children.RemoveAll(child => HasMoved(child) || IsSuperseded(child));
        if (OmitsUnavailable)
            Children.RemoveAll(static child => IsError(child) && child.Failure is null);
        var failed = Children.Find(IsError);
        _parent.Failure = failed?.Failure;
        try
        {
            if (failed != null)
                _parent.Reply.WriteRaw(failed.Reply.Written);
            else
                Merge();
        }
        catch (Exception failure)
        {
            // This runs on a shard's loop, where an exception would stop the node.
            _parent.Fail(failure);
            return;
        }
        finally
        {
            foreach (var child in answered)
                child.Reply.Clear();
        }
        _parent.Complete();
    }

    private void Merge()
    {
        if (_rights is { HasAllKeys: false } rights)
        {
            foreach (var child in Children)
                KeyLists.Restrict(child, rights);
        }
        _merge(this, _parent.Reply);
    }
}

/// <summary>Takes the keys that a user has no rule about out of what a shard tells: KEYS, SCAN, CLUSTER GETKEYSINSLOT.
/// </summary>
internal static class KeyLists
{
    public static void Restrict(ClientRequest child, UserRights rights)
    {
        if (child.Spec.Name is not ("keys" or "shardstore.scan" or "shardstore.slotkeys"))
            return;
        var reply = child.Reply.Written.ToArray();
        var at = 0;
        // The token to go on from.
        if (reply[0] == ':')
            Gather.ReadNumber(reply, ref at);
        var head = at;
        var left = Gather.ReadNumber(reply, ref at);
        var kept = new RespWriter(reply.Length);
        var count = 0;
        for (; left > 0; left--)
        {
            var start = at;
            var length = (int)Gather.ReadNumber(reply, ref at);
            at += length + 2;
            if (!rights.MaySee(reply.AsSpan(at - 2 - length, length)))
                continue;
            kept.WriteRaw(reply.AsSpan(start..at));
            count++;
        }
        child.Reply.Truncate(head);
        child.Reply.WriteArrayHeader(count);
        child.Reply.WriteRaw(kept.Written);
    }
}
