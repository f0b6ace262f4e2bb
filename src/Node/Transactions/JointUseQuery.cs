using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Cluster;
using ShardStore.Node.Routing;

namespace ShardStore.Node.Transactions;

/// <summary>Adds up the <see cref="JointUseMeter"/> of all nodes that answer. On the first loop.
/// <code>reply: (shard:4 shard:4 rate:float32)*</code></summary>
internal static class JointUseQuery
{
    public static void Serve(ControlPlane control, Func<JointUse[]> read) =>
        control.Handle([ControlKind.JointUses], (request, done) =>
        {
            var rows = Array.ConvertAll(read(), use => new Row(use.One.Value, use.Other.Value, (float)use.PerSecond));
            done(new() { Id = request.Id, Ok = true, Reply = MemoryMarshal.AsBytes(rows.AsSpan()).ToArray() });
        });

    /// <summary>Does not call back before the upgrade that allows transactions is finalized.</summary>
    public static void Ask(ControlPlane control, ShardMap map, Action<ImmutableArray<JointUse>> done)
    {
        var (sums, left) = (new Dictionary<(int One, int Other), double>(), map.Nodes.Length);
        foreach (var node in Features.Transactions.IsEnabledAt(map.Level) ? map.Nodes : [])
        {
            control.Ask(node.Number, new ControlRequest { Id = 0, Kind = ControlKind.JointUses }, reply =>
            {
                foreach (var (one, other, rate) in MemoryMarshal.Cast<byte, Row>(reply.Reply))
                    sums[(one, other)] = sums.GetValueOrDefault((one, other)) + rate;
                if (--left == 0)
                    done([.. sums.Select(sum => new JointUse(new(sum.Key.One), new(sum.Key.Other), sum.Value))]);
            });
        }
    }

    private readonly record struct Row(int One, int Other, float PerSecond);
}
