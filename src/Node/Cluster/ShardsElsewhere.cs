using ShardStore.Node.Clocks;
using ShardStore.Node.Replication;
using ShardStore.Node.Requests;
using ShardStore.Node.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Cluster;

/// <summary>Takes a request about a whole shard to whoever leads it by now. A client is told to go there itself, but
/// one that asks all nodes in turn, for FLUSHALL or SCAN, would miss a shard that moves meanwhile. On the first loop.
/// </summary>
public sealed class ShardsElsewhere(IClock clock, IClusterView cluster, ControlPlane control)
{
    /// <summary>Long enough for an election.</summary>
    private const long PatienceMicros = 10_000_000;

    private const int WaitingMax = 10_000;
    private readonly Queue<Waiting> _waiting = new();

    public void Submit(ClientRequest request) =>
        Ask(new Waiting(request, clock.MonotonicMicros + PatienceMicros));

    public void Tick()
    {
        for (var left = _waiting.Count; left > 0; left--)
            Ask(_waiting.Dequeue());
    }

    private void Ask(Waiting waiting)
    {
        var request = waiting.Request;
        if (request.IsAbandoned || clock.MonotonicMicros > waiting.UntilMicros || _waiting.Count >= WaitingMax)
        {
            request.Fail(RequestDispatcher.ClusterDown);
            return;
        }
        var map = cluster.Map;
        if (map.Retired.ContainsKey(request.ShardId))
        {
            request.Fail(ReplacedShards.ErrorFor(map.Successors(request.ShardId).Select(shard => shard.Range)));
            return;
        }
        if (map.Shard(request.ShardId)?.LeaderNode is not (> 0 and var leader))
        {
            _waiting.Enqueue(waiting);
            return;
        }
        var question = new ControlRequest
        {
            Id = 0,
            Kind = ControlKind.Execute,
            Shard = request.ShardId,
            Arguments = ArgumentsOf(request.Arguments.List),
        };
        control.Ask(leader, question, answer =>
        {
            if (answer.Ok)
                Complete(request, answer.Reply);
            else
                _waiting.Enqueue(waiting);
        });
    }

    internal static byte[][] ArgumentsOf(ArgumentList list)
    {
        var arguments = new byte[list.Count][];
        for (var i = 0; i < arguments.Length; i++)
            arguments[i] = list[i].ToArray();
        return arguments;
    }

    internal static void Complete(ClientRequest request, byte[] reply)
    {
        request.Reply.Clear();
        request.Reply.WriteRaw(reply);
        request.Complete();
    }

    private readonly record struct Waiting(ClientRequest Request, long UntilMicros);
}
