using ShardStore.Engine;
using ShardStore.Node.Replication;
using ShardStore.Node.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Cluster;

/// <summary>A request that another node's client made there, carried out here.</summary>
internal sealed class ControlExecution(ReplicaHost host, ControlRequest question, Action<ControlReply> done)
    : IRequestOwner
{
    /// <summary>Of a reply, so that it fits into a bulk chunk as JSON.</summary>
    private const int ReplyBytesMax = 700_000;

    public bool IsGone => false;

    public ReplyBudget ReplyBudget => host.Options.Heap.Replies;

    public void Start()
    {
        var request = new ClientRequest(this);
        request.Prepare(question.Protocol);
        foreach (var argument in question.Arguments)
            request.Arguments.Add(argument);
        var spec = request.Arguments.Count == 0 ? null : ShardCommands.Table.Resolve(request.Arguments.List);
        if (spec is not { RunsOnShard: true })
        {
            done(ControlPlane.Failure(question.Id, "not a command for a shard"));
            return;
        }
        request.Spec = spec;
        request.IsWrite = spec.IsWrite;
        request.ShardId = question.Shard;
        request.Slot = question.Slot;
        request.Level = host.Requests.Map().Level;
        // Of the client's connection some may be here already: they stay in their order.
        request.FollowsAny = request.FollowsWrite = question.Slot >= 0;
        if (!host.Mailbox.TryPost(request))
            done(ControlPlane.Failure(question.Id, "too many requests are waiting"));
    }

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        if (request.Failure is { } failure)
            host.Failures.Report(request.Spec.Name, failure);
        var reply = AnswerOf(request);
        request.Reply.Clear();
        host.Post(() => done(reply));
    }

    private ControlReply AnswerOf(ClientRequest request)
    {
        var written = request.Reply.Written;
        if (written.StartsWith("-MOVED "u8))
            return ControlPlane.Failure(question.Id, $"shard {question.Shard} is led by another node");
        if (written.Length <= ReplyBytesMax)
            return new ControlReply { Id = question.Id, Ok = true, Reply = written.ToArray() };
        if (question.Slot >= 0)
        {
            return ControlPlane.Failure(question.Id, "the reply is too large to forward") with
            {
                MayBeDone = request.IsWrite,
            };
        }
        request.Reply.Clear();
        request.Reply.WriteError($"ERR shard {question.Shard} has moved, and its reply is too large to forward; "
            + "retry the command");
        return new ControlReply { Id = question.Id, Ok = true, Reply = request.Reply.Written.ToArray() };
    }
}
