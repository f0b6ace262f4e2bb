using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Finds the entry node of each shard from the <see cref="EntryMeter"/> of all nodes that answer. On the first
/// loop. <code>reply: (shard:4 standalone:float32 cluster:float32)*</code></summary>
internal static class EntryNodeQuery
{
    private static readonly Question<Empty, EntryRate[]> s_rates =
        new(ControlKind.EntryRates, Formats.NoRequest, Formats.Rows<EntryRate>());

    public static void Serve(QuestionExchange questions, Func<EntryRate[]> take) =>
        questions.Serve(s_rates, _ => take());

    /// <summary>
    /// Does not call back while older nodes may be members, because they cannot read the resulting moves.
    /// </summary>
    public static void Ask(
        QuestionExchange questions, ShardMap map, Action<IReadOnlyDictionary<int, EntryNode>> done)
    {
        if (!Features.LeadersNearClients.IsEnabledAt(map.Level))
            return;
        questions.Gather(map.Nodes.Select(node => node.Number), s_rates, default, answers =>
        {
            var rows = answers.SelectMany(each => each.Answer.Value ?? [], (each, row) => (each.Node, row));
            var entries = new Dictionary<int, EntryNode>();
            foreach (var (node, (shard, standalone, cluster)) in rows)
            {
                var known = entries.GetValueOrDefault(shard);
                var total = known.TotalPerSecond + standalone + cluster;
                entries[shard] = standalone > known.PerSecond
                    ? new EntryNode(new NodeId(node), standalone, total)
                    : known with { TotalPerSecond = total };
            }
            done(entries);
        });
    }
}
