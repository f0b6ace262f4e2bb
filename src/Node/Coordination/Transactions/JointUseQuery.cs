using System.Collections.Immutable;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Coordination.Transactions;

/// <summary>Adds up the <see cref="JointUseMeter"/> of all nodes that answer. On the first loop.
/// <code>reply: (shard:4 shard:4 rate:float32)*</code></summary>
internal static class JointUseQuery
{
    public static void Serve(ControlPlane control, Func<JointUse[]> read) => control.ServeRows(
        ControlKind.JointUses,
        () => Array.ConvertAll(read(), use => new Row(use.One.Value, use.Other.Value, (float)use.PerSecond)));

    /// <summary>Does not call back before the upgrade that allows transactions is finalized.</summary>
    public static void Ask(ControlPlane control, ShardMap map, Action<ImmutableArray<JointUse>> done)
    {
        if (!Features.Transactions.IsEnabledAt(map.Level))
            return;
        control.GatherRows<Row>(ControlKind.JointUses, [.. map.Nodes.Select(node => node.Number)], rows =>
        {
            var sums = new Dictionary<(int One, int Other), double>();
            foreach (var (_, (one, other, rate)) in rows)
                sums[(one, other)] = sums.GetValueOrDefault((one, other)) + rate;
            done([.. sums.Select(sum => new JointUse(new(sum.Key.One), new(sum.Key.Other), sum.Value))]);
        });
    }

    private readonly record struct Row(int One, int Other, float PerSecond);
}
