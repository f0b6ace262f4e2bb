using System.Buffers.Text;
using System.Collections.Immutable;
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
    private readonly ClientRequest _parent;
    private readonly UserRights? _rights;
    private readonly Action<Gather, RespWriter> _merge;
    private int _left;

    private Gather(ConnectionSession session, ClientRequest parent, Action<Gather, RespWriter> merge)
    {
        _server = session.Server;
        _rights = session.Account?.Rights;
        _parent = parent;
        _merge = merge;
    }

    public List<ClientRequest> Children { get; } = [];
    public bool IsGone => _parent.IsAbandoned;

    /// <summary>Shards that this node answers for, by id: those it leads, and those that the map gives it while their
    /// leader is still being found. The latter wait for it; left out, FLUSHALL would say OK and keep their keys.
    /// </summary>
    /// <param name="cluster">As the node sees it.</param>
    /// <param name="ledWithin">Adds those that it led so shortly ago: a client that asks one node after the other would
    /// miss what moves to a node that it has asked already.</param>
    public static ImmutableArray<int> OwnShards(IClusterView cluster, TimeSpan ledWithin = default)
    {
        var led = ledWithin == default ? cluster.LedShards : cluster.LedShards.Union(cluster.LedWithin(ledWithin));
        var own = cluster.Map.Shards.Where(shard => ShardAvailability.OwnerOf(cluster, shard) == cluster.SelfNode);
        return [.. led.Union(own.Select(shard => shard.Id)).Order()];
    }

    /// <summary>Sends the command to every shard this node answers for.</summary>
    public static void FromOwnShards(
        ConnectionSession session, ClientRequest parent, RespArguments command, Action<Gather, RespWriter> merge,
        TimeSpan ledWithin = default)
    {
        var gather = new Gather(session, parent, merge);
        foreach (var shardId in OwnShards(session.Server.Cluster, ledWithin))
            gather.AddChild(command.List, new ShardTarget(shardId, -1));
        gather.Submit(session);
    }

    /// <summary>Sends the command to one shard.</summary>
    public static void FromShard(
        ConnectionSession session, ClientRequest parent, RespArguments command, ShardTarget target,
        Action<Gather, RespWriter> merge)
    {
        var gather = new Gather(session, parent, merge);
        gather.AddChild(command.List, target);
        gather.Submit(session);
    }

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        if (HasMoved(request) && _server.Cluster.Map.Level > 0)
            AskElsewhere(request);
        else if (Interlocked.Decrement(ref _left) == 0)
            Finish();
    }

    /// <summary>The integer that starts behind <paramref name="at"/>'s type byte; moves behind its line.</summary>
    public static long ReadNumber(ReadOnlySpan<byte> reply, ref int at)
    {
        if (!Utf8Parser.TryParse(reply[(at + 1)..], out long value, out var used))
            throw new InvalidDataException($"A shard's reply has no number at byte {at + 1}.");
        at += 1 + used + 2;
        return value;
    }

    private static bool HasMoved(ClientRequest child) =>
        child.Slot < 0 && child.Reply.Written.StartsWith("-MOVED "u8);

    /// <summary>The shard was handed over meanwhile.</summary>
    private void AskElsewhere(ClientRequest child)
    {
        var again = NewChild(child.Arguments.List, new ShardTarget(child.ShardId, child.Slot));
        Children[Children.IndexOf(child)] = again;
        _server.Router.SubmitElsewhere(again);
    }

    private void AddChild(ArgumentList command, ShardTarget target) => Children.Add(NewChild(command, target));

    private ClientRequest NewChild(ArgumentList command, ShardTarget target)
    {
        var child = new ClientRequest(this);
        child.Prepare(protocol: 2);
        child.Arguments.AddAll(command);
        child.Spec = AllCommands.Table.Resolve(command)!;
        child.IsWrite = child.Spec.IsWrite;
        child.ShardId = target.ShardId;
        child.Slot = target.Slot;
        child.SubmittedMicros = _parent.SubmittedMicros;
        return child;
    }

    private void Submit(ConnectionSession session)
    {
        // One more than there are, so that completions during the loop cannot finish early.
        _left = Children.Count + 1;
        foreach (var child in Children)
            session.Submit(child);
        OnCompleted(_parent, 0);
    }

    private void Finish()
    {
        // Where a node of the release before is asked too, a shard that was handed over is left to its new leader.
        Children.RemoveAll(HasMoved);
        var failed = Children.Find(child => child.Reply.Written.StartsWith("-"u8));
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
        child.Reply.Clear();
        child.Reply.WriteRaw(reply.AsSpan(0, head));
        child.Reply.WriteArrayHeader(count);
        child.Reply.WriteRaw(kept.Written);
    }
}
