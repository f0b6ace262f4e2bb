using System.Globalization;
using ShardStore.Resp;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Checks;

/// <summary>Checks that some nodes serve every shard on both ports. It increments and reads one counter in each shard,
/// so it also notices a write that is lost or doubled on the way.</summary>
internal sealed class ServiceCheck(SimulatedCluster cluster)
{
    private const long ElectionMicros = ClusterShape.ElectionMs * 1000L;
    private const long RecoveryMicrosMax = 15 * ElectionMicros;
    private const int RedirectsMax = 2;

    /// <summary>One lucky round between two elections is no recovery.</summary>
    private const int GoodRoundsMin = 3;

    private readonly SimulatedWorld _world = cluster.World;
    private readonly Dictionary<string, (long Sent, long Acknowledged)> _counts = [];

    public void Require(SimulatedNode[] nodes, string fault)
    {
        var keys = Enumerable.Range(0, 1_000_000).Select(number => $"served-{number}").DistinctBy(nodes[0].ShardOf)
            .Take(nodes[0].Core!.Routing.Map.Shards.Length).ToArray();
        var deadline = _world.NowMicros + RecoveryMicrosMax;
        for (var good = 0; good < GoodRoundsMin;)
        {
            var problem = RunRound(nodes, keys);
            if (problem is not null && _world.NowMicros > deadline)
                SimulatedWorld.Fail($"not all keys are served while {fault}: {problem}");
            good = problem is null ? good + 1 : 0;
        }
    }

    private string? RunRound(SimulatedNode[] nodes, string[] keys)
    {
        List<Call> calls = [];
        foreach (var (node, key) in nodes.SelectMany(_ => keys, (node, key) => (node, key)))
            calls.AddRange([new(node, true, "INCR", key), new(node, true, "GET", key), new(node, false, "INCR", key)]);
        calls.ForEach(call => Send(call, call.Node, RedirectsMax));
        _world.Events.RunUntil(_world.NowMicros + (ElectionMicros / 4));
        _world.Events.RunUntil(_world.NowMicros + ElectionMicros, () => calls.TrueForAll(call => call.Problem is null));
        return calls.Find(call => call.Problem is not null) is { } failed
            ? $"{failed.Command} {failed.Key} on the {(failed.IsStandalone ? "standalone" : "cluster")} port of node "
                + $"{failed.Node.Number} got {failed.Problem}"
            : null;
    }

    private void Send(Call call, SimulatedNode node, int redirects)
    {
        if (!node.IsAlive)
            return;
        var (before, step) = (_counts.GetValueOrDefault(call.Key), call.Command == "INCR" ? 1 : 0);
        _counts[call.Key] = (before.Sent + step, before.Acknowledged);
        var connection = new ClientConnection(node, call.IsStandalone);
        connection.Send([call.Command, call.Key], reply =>
        {
            connection.Close();
            if (reply is not { } answer)
                return;
            call.Problem = answer.IsError ? answer.Text : null;
            if (!answer.IsError)
            {
                Verify(call.Key, answer, least: before.Acknowledged + step);
            }
            else if (redirects > 0 && ErrorReplies.RedirectedNode(answer.Text) is { } leader)
            {
                _counts[call.Key] = (_counts[call.Key].Sent - step, _counts[call.Key].Acknowledged);
                Send(call, cluster.Node(leader), redirects - 1);
            }
        });
    }

    private void Verify(string key, RespReply answer, long least)
    {
        var (value, count) = (answer.IsNull ? 0 : long.Parse(answer.Text, CultureInfo.InvariantCulture), _counts[key]);
        if (value < least || value > count.Sent)
            SimulatedWorld.Fail($"{key} is {value}, but must be {least} to {count.Sent}");
        _counts[key] = (count.Sent, Math.Max(count.Acknowledged, value));
    }

    private sealed record Call(SimulatedNode Node, bool IsStandalone, string Command, string Key)
    {
        public string? Problem { get; set; } = "no reply";
    }
}
