using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Policies beside each other.</summary>
internal static class PolicyViews
{
    /// <summary>Newest first, since that is what people look for.</summary>
    public static IReadOnlyList<PolicyVersionView> Versions(
        IReadOnlyList<PolicyRecord> records, BalancingPolicy byDefault)
    {
        var views = new List<PolicyVersionView>();
        BalancingPolicy? before = records.Count > 0 && records[0].Version == 1 ? byDefault : null;
        foreach (var record in records)
        {
            var policy = PolicyDocument.Parse(record.Json);
            views.Add(new PolicyVersionView(
                record.Version, record.SetMs, Words.Camel(policy.Mode.ToString()), policy.Preset,
                before is null ? [] : Changes(before, policy)));
            before = policy;
        }
        views.Reverse();
        return views;
    }

    /// <summary>What the controller's last round would have proposed under another policy.</summary>
    public static PolicyCheckView Check(ClusterReading reading, ControllerRound round, BalancingPolicy proposed)
    {
        var current = round.Snapshot.Policy;
        // An agent in shadow mode has a choice too, which applies as soon as the policy makes it live.
        var tuning = current.Learning != LearningMode.Live
            && reading.View.Learning?.State is { Guard.SuspendedIntervals: 0 } state ? state.Choice : current.Tuning;
        var policy = tuning.Apply(PolicyInForce.Resolve(proposed, reading.View) with { Version = current.Version + 1 });
        var then = Planner.Decide(round.Snapshot with { Policy = policy }, round.AtMs, (ulong)reading.View.Map.Epoch);
        var now = RecommendationViews.Rows(reading, round);
        var next = RecommendationViews.Rows(reading, round with { Decision = then });
        return new PolicyCheckView
        {
            Version = reading.View.Policy?.Version ?? 0,
            // The round's policy has defaults and successors filled in, which are not changes to the document.
            Changes = Changes(reading.Policy, proposed),
            Warnings = TopologyNames.Warnings(reading, proposed.Topology),
            Gone = [.. now.ExceptBy(next.Select(Move), Move)],
            New = [.. next.ExceptBy(now.Select(Move), Move)],
        };
    }

    private static PolicyChangeView[] Changes(BalancingPolicy from, BalancingPolicy to) =>
        [.. PolicyChange.Between(from, to).Select(change => new PolicyChangeView(change.Path, change.From, change.To))];

    private static (int, string, string, string) Move(RecommendationView row) =>
        (row.Shard, row.Kind, row.From, row.To);
}
