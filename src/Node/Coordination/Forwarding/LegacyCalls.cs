using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Exchanges the requests for a moved shard with older releases during an upgrade. Releases up to 1.2.0 send
/// them as control messages, and those before 1.2.0 understand nothing else. Owned by the first loop.</summary>
internal sealed class LegacyCalls(
    IRequestLoop first, QuestionExchange questions, IClusterView cluster, IRequestRouter router)
{
    /// <summary>A request or a reply must fit into a bulk chunk as JSON.</summary>
    private const int BytesMax = 700_000;

    // The messages do not identify their connections, so all of them keep their order.
    private readonly RequestSource _source = new(router, loop: 0);

    /// <summary>Called on the loop of the request's queue.</summary>
    public void Send(IRequestLoop loop, ClientRequest request, NodeEntry leader)
    {
        var question = new ShardCommand(
            request.ShardId, request.Slot, request.Reply.Protocol,
            [.. Enumerable.Range(0, request.Arguments.Count).Select(i => request.Arguments[i].ToArray())]);
        if (request.PayloadBytes + (4 * request.Arguments.Count) > BytesMax)
            End(new Refusal("the request is too large to forward"));
        else
            first.Post(() => questions.Ask(leader.Number, ShardQuestions.Execute, question, OnAnswer));

        void OnAnswer(Answer<byte[]> answer) => loop.Post(() => End(answer));

        void End(Answer<byte[]> answer)
        {
            if (answer.Ok)
            {
                request.Reply.WriteRaw(answer.Value);
                request.Complete();
            }
            else if (answer.MayBeDone && request.IsWrite)
                request.Fail(RequestOutcome.Unknown);
            else if (request.Slot < 0)
                request.Queued.Queue!.Retry(request);
            else
                request.Fail(new RequestOutcome.NotLeader(request.Slot, leader));
        }
    }

    public void Execute(ShardCommand question, Action<Answer<byte[]>> done)
    {
        var request = new ClientRequest(new Call(first, question, done));
        request.Prepare(question.Protocol);
        foreach (var argument in question.Arguments)
            request.Arguments.Add(argument);
        if (!CallCodec.TryResolve(request) || question.Shard is < 1 or > ShardMap.ShardIdMax)
        {
            done(new Refusal("not a command for a shard"));
            return;
        }
        (request.ShardId, request.Slot) = (question.Shard, question.Slot);
        (request.IsWrite, request.Level) = (request.Spec.IsWrite, cluster.Map.Level);
        _source.Submit(request);
    }

    private sealed class Call(IRequestLoop loop, ShardCommand question, Action<Answer<byte[]>> done) : IRequestOwner
    {
        public bool IsGone => false;

        public ReplyBudget ReplyBudget => loop.Options.Heap.Replies;

        public void OnCompleted(ClientRequest request, int replyBytes)
        {
            if (request.Failure is { } failure)
                loop.Failures.Report(request.Spec.Name, failure);
            if (replyBytes > BytesMax && question.Slot < 0)
                request.Outcome = $"ERR shard {question.Shard} has moved, and its reply is too large to forward; retry";
            request.WriteOutcome();
            Answer<byte[]> answer = request.Outcome is RequestOutcome.NotLeader || request.Reply.Length > BytesMax
                ? new Refusal("ask the shard's leader") { MayBeDone = replyBytes > 0 }
                : request.Reply.Written.ToArray();
            request.Reply.Clear();
            loop.Post(() => done(answer));
        }
    }
}
