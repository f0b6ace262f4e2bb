using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Finds out whether every group keeps a majority if a node stops now. A replica counts only if it is
/// reachable and has what its leader has applied: one that is catching up cannot acknowledge new writes.</summary>
internal sealed class StopCheck(IAdminSource source, ClusterReading reading, NodeFigures figures, NodeRecord node)
{
    private const int QuestionsMax = 32;
    private const int ReasonsMax = 10;

    /// <summary>Under load a healthy follower is a few entries behind at any moment, so it gets a second look.
    /// </summary>
    private static readonly TimeSpan s_secondLook = TimeSpan.FromMilliseconds(250);

    private readonly HashSet<int> _reachable =
    [
        reading.SelfNode,
        .. figures.Links.Where(link => link.Link.Connected && !reading.IsDown(link.Node)).Select(link => link.Node),
    ];

    public async Task<CanStopView> RunAsync(CancellationToken cancellation)
    {
        ShardEntry[] held =
            [.. reading.View.Map.Shards.Where(shard => shard.Replicas.Any(replica => replica.Node == node.Number))];
        var first = await AskAsync(held, cancellation);
        var problems = held.Select((shard, at) => ProblemOf(shard, first[at], first[at]?.Applied)).ToArray();
        int[] doubted = [.. Enumerable.Range(0, held.Length).Where(at => problems[at] is not null)];
        if (doubted.Length > 0)
        {
            await Task.Delay(s_secondLook, cancellation);
            var second = await AskAsync([.. doubted.Select(at => held[at])], cancellation);
            foreach (var (at, status) in doubted.Zip(second))
                problems[at] = ProblemOf(held[at], status, (first[at] ?? status)?.Applied);
        }
        string[] reasons = [.. problems.Prepend(ProblemOfMetadata()).OfType<string>()];
        return new CanStopView
        {
            Node = node.Name,
            CanStop = reasons.Length == 0,
            ShardsAtRisk = problems.Count(problem => problem is not null),
            Reasons = [.. reasons.Take(ReasonsMax)],
        };
    }

    private async Task<ShardStatus?[]> AskAsync(ShardEntry[] shards, CancellationToken cancellation)
    {
        var statuses = new ShardStatus?[shards.Length];
        var options = new ParallelOptions { MaxDegreeOfParallelism = QuestionsMax, CancellationToken = cancellation };
        await Parallel.ForAsync(0, shards.Length, options, async (at, stop) =>
        {
            if (_reachable.Contains(shards[at].LeaderNode))
                statuses[at] = await source.StatusAsync(shards[at].Id, shards[at].LeaderNode, stop);
        });
        return statuses;
    }

    private string? ProblemOfMetadata()
    {
        var voters = reading.View.Voters;
        if (reading.View.LeaderNode == 0 || voters.Count == 0)
            return "the metadata group has no leader that this node knows";
        return voters.Contains(node.Number)
            ? Shortfall("the metadata group", voters, other => _reachable.Contains(other) ? null : "is unreachable")
            : null;
    }

    private string? ProblemOf(ShardEntry shard, ShardStatus? status, ulong? needed)
    {
        if (status is null)
            return $"shard {shard.Id} has no leader that answers";
        // During a change of members both sets of voters need a majority.
        return new[] { status.Voters, status.Outgoing }.Where(voters => !voters.IsEmpty)
            .Select(voters => Shortfall($"shard {shard.Id}", [.. voters.Select(NodeOf)], FaultOf))
            .FirstOrDefault(problem => problem is not null);

        string? FaultOf(int other) => status.Peers.FirstOrDefault(peer => NodeOf(peer.Replica) == other) switch
        {
            _ when other == NodeOf(status.Leader) => null,
            { IsSilent: false } peer when _reachable.Contains(other) => peer.Match >= needed ? null : "is catching up",
            _ => "is unreachable",
        };
    }

    private string? Shortfall(string group, IReadOnlyList<int> voters, Func<int, string?> faultOf)
    {
        var others = voters.Where(voter => voter != node.Number).ToArray();
        var faults = others.Where(other => FaultOf(other) is not null)
            .Select(other => $"{reading.NameOf(other)} {FaultOf(other)}").ToArray();
        var (left, majority) = (others.Length - faults.Length, (voters.Count / 2) + 1);
        return left >= majority ? null
            : $"{group} would have {left} of {voters.Count} voters and needs {majority}"
                + (faults.Length > 0 ? $": {string.Join(", ", faults)}" : "");

        // The node that stops may be the only relay between two voters, so only one of them counts.
        string? FaultOf(int other) => faultOf(other)
            ?? (reading.HealthOf(other).RelayedPeer is var peer && peer < other && others.Contains(peer)
                ? $"has no direct connection to {reading.NameOf(peer)}" : null);
    }

    private static int NodeOf(ulong replica) => ReplicaHost.NodeOf(new(replica));
}
