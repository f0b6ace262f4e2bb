using System.Buffers;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Hosting;
using ShardStore.Node.Replication;
using ShardStore.Node.Requests;
using ShardStore.Node.Routing;
using ShardStore.Raft;
using ShardStore.Resp;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Nodes;

/// <summary>One request on one connection. Its end is a reply, or the news that the connection broke.</summary>
public sealed class PendingRequest(SimulatedWorld world, string[] words, bool fromReplica, Action<RespReply?> done)
    : IRequestOwner
{
    private SimulatedNode? _node;

    public bool IsGone => false;

    // Numbered writes have the command behind name, client, lane and number.
    private ReadOnlySpan<string> Command => words.AsSpan(words[0] == "SHARDSTORE.ONCE" ? 4 : 0);

    private string Key => Command[Command[0] == "EVAL" ? 3 : 1];

    public void SubmitTo(SimulatedNode node, NodeCore core, IReadOnlyList<Mailbox> mailboxes)
    {
        _node = node;
        var request = new ClientRequest(this);
        request.Prepare(2);
        foreach (var word in words)
            request.Arguments.Add(Encoding.ASCII.GetBytes(word));
        var arguments = request.Arguments.List;
        request.Spec = ShardCommands.Table.Resolve(arguments)!;
        request.ReadOnlyConnection = fromReplica;
        request.Level = core.Routing.Map.Level;
        if (ShardTarget.Find(core.Routing.Map, request.Spec, arguments, out var target) is { } error)
        {
            request.Fail(error);
            return;
        }
        request.ShardId = target.ShardId;
        request.Slot = target.Slot;
        request.IsWrite = request.Spec.IsWrite;
        if (Command is ["EVAL", var source, ..])
        {
            request.Script = new SimulatedScriptCall(world) { Range = core.Routing.Map.Shard(target.ShardId)!.Range };
            request.Script.Programs.Add((new EvalScript(Encoding.ASCII.GetBytes(source)), null));
        }
        if (Group(request.ShardId) is { Raft.Role: RaftRole.Leader } group && !request.IsWrite
            && !group.Raft.HoldsLease(node.Clock.Reading))
            world.Counters.Count("reads met a leader without a lease");
        var router = new RequestRouter(
            mailboxes, core.Hosts.First.Reads, () => world.Random.Next(mailboxes.Count), core.Elsewhere);
        if (request.IsWrite || fromReplica || !router.TryAnswer(request))
            router.Submit(request);
        else
            world.Counters.Count("reads on the connection's loop");
    }

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        var bytes = new ReadOnlySequence<byte>(request.Reply.Written.ToArray());
        new RespReplyReader().TryRead(ref bytes, out var reply);
        if (!request.IsWrite && !reply.IsError && Group(request.ShardId) is { } group)
            world.Counters.Count($"reads at a {RoleOf(group.Raft)}");
        var node = _node!;
        if (request.IsWrite && !reply.IsError)
            node.Answered(request.ShardId, Key);
        node.OnAnswered(this);
        node.Later(node.Clock.StallMicros, () => world.Events.After(world.Between(50, 800), () => done(reply)));
    }

    private ReplicaGroup? Group(int shard) => _node!.Group((ulong)shard);

    private static string RoleOf(RaftNode raft) => raft.Role == RaftRole.Leader ? "leader"
        : raft.Configuration.Voters.Contains(raft.Self) ? "follower" : "learner";

    public void OnBroken() => world.Events.After(world.Between(50, 800), () => done(null));
}
