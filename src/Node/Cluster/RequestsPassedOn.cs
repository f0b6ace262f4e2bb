using ShardStore.Node.Replication;
using ShardStore.Node.Requests;

namespace ShardStore.Node.Cluster;

/// <summary>Clients that are told of moves (CLIENT MAINT_NOTIFICATIONS) need no redirect for what was on its way here
/// when a shard left: it is carried out by the shard's new leader, once, and in its order. On the first loop.</summary>
public sealed class RequestsPassedOn(RoutingPublisher routing, ControlPlane control)
{
    /// <summary>By then a client has heard of the move.</summary>
    private static readonly TimeSpan NoticeTime = TimeSpan.FromSeconds(5);

    /// <summary>Of a request, so that it fits into a bulk chunk as JSON. Larger ones are redirected.</summary>
    private const int RequestBytesMax = 500_000;

    /// <summary>On any loop: whether a request is one to pass on.</summary>
    public bool Takes(ClientRequest request) =>
        request.Slot >= 0 && request.PayloadBytes <= RequestBytesMax && routing.Map.Level > 0
        && request.Script is null && routing.LedWithin(NoticeTime).Contains(request.ShardId);

    /// <param name="request">One that was not begun here.</param>
    /// <param name="leader">Node that leads its shard.</param>
    /// <param name="redirection">Answered when that node did not do it.</param>
    public void Submit(ClientRequest request, int leader, string redirection)
    {
        var question = new ControlRequest
        {
            Id = 0,
            Kind = ControlKind.Execute,
            Shard = request.ShardId,
            Slot = request.Slot,
            Protocol = request.Reply.Protocol,
            Arguments = ShardsElsewhere.ArgumentsOf(request.Arguments.List),
        };
        control.Ask(leader, question, answer =>
        {
            if (answer.Ok)
                ShardsElsewhere.Complete(request, answer.Reply);
            else if (answer.MayBeDone && request.IsWrite)
                request.Fail(RequestDispatcher.UnknownOutcome);
            else
                request.Fail(redirection);
        });
    }
}
