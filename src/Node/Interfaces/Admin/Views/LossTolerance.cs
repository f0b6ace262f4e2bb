using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Finds the nodes, zones and regions whose loss would leave the metadata or a shard without a majority. Nodes
/// that are down count as lost already.</summary>
internal static class LossTolerance
{
    private const int LossesNamed = 3;

    /// <summary>Null while there is no cluster, or some group has no majority even now.</summary>
    public static LossToleranceView? Of(ClusterReading reading)
    {
        var view = reading.View;
        var up = view.Nodes.Where(node => !reading.IsDown(node.Number)).ToDictionary(node => node.Number);
        var metadata = new Quorum(view.KnownVoters, up);
        Quorum[] shards = [.. view.Shards.Select(shard => new Quorum(
            [.. shard.Replicas.Where(replica => replica.IsVoter).Select(replica => replica.Node)], up))];
        if (shards.Length == 0 || shards.Append(metadata).Any(group => group.Spare < 0))
            return null;
        (string Kind, Func<NodeRecord, string> NameOf)[] domains =
        [
            ("node", node => node.Name), ("zone", node => node.Zone), ("region", node => reading.Regions.Of(node.Zone)),
        ];
        var (survives, fatal) = (new List<string>(), new List<FatalLossView>());
        foreach (var (kind, nameOf) in domains)
        {
            var names = view.Nodes.Select(nameOf).Distinct().ToArray();
            if (names.Length == 1 && kind != "node")
                continue;
            var stopped = shards.SelectMany(shard => shard.DependsOn(nameOf)).CountBy(name => name).ToDictionary();
            var deciding = metadata.DependsOn(nameOf).ToHashSet();
            fatal.AddRange(names
                .Select(name => new FatalLossView(kind, name, deciding.Contains(name), stopped.GetValueOrDefault(name)))
                .Where(loss => loss.StopsMetadata || loss.Shards > 0));
            if (stopped.Count + deciding.Count == 0)
                survives.Add(kind);
        }
        return new LossToleranceView(Summarize(survives, fatal), survives, fatal);
    }

    /// <summary>Names only the smallest kind of fatal loss, because the larger ones follow from it.</summary>
    private static string Summarize(List<string> survives, List<FatalLossView> fatal)
    {
        var smallest = fatal.TakeWhile(loss => loss.Kind == fatal[0].Kind).ToArray();
        var sentences = smallest.Take(LossesNamed).Select(Describe).ToList();
        if (survives.Count > 0)
            sentences.Insert(0, $"The cluster survives the loss of any one {string.Join(" or ", survives)}.");
        if (smallest.Length > LossesNamed)
            sentences.Add($"The cluster depends on {smallest.Length} {smallest[0].Kind}s in this way.");
        return string.Join(' ', sentences);
    }

    private static string Describe(FatalLossView loss)
    {
        var shards = loss.Shards == 1 ? "1 shard" : $"{loss.Shards} shards";
        var stopped = !loss.StopsMetadata ? shards : loss.Shards == 0 ? "the metadata" : $"the metadata and {shards}";
        var lost = loss.Name.Length == 0 ? $"the nodes without a {loss.Kind}" : $"{loss.Kind} {loss.Name}";
        return $"Losing {lost} would stop {stopped}.";
    }

    private sealed class Quorum(IReadOnlyList<int> voters, Dictionary<int, NodeRecord> up)
    {
        /// <summary>How many more voters it can lose.</summary>
        public int Spare => voters.Count(up.ContainsKey) - (voters.Count / 2) - 1;

        public IEnumerable<string> DependsOn(Func<NodeRecord, string> nameOf) => voters.Where(up.ContainsKey)
            .CountBy(voter => nameOf(up[voter])).Where(votes => votes.Value > Spare).Select(votes => votes.Key);
    }
}
