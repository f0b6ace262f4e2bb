using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Warns before the indexes of a node's stores make it exceed <c>memory-mb</c>.</summary>
internal static class MemoryAlerts
{
    /// <summary>The read cache may take the remaining eighth.</summary>
    private const double IndexShareMax = 0.875;

    public static IEnumerable<AlertView> Of(ClusterReading reading) =>
        from node in reading.View.Nodes
        let share = reading.Known(node.Number)?.Utilization.Storage.IndexShare ?? 0
        where share > IndexShareMax && !reading.IsDown(node.Number)
        select new AlertView
        {
            Kind = "indexMemory",
            Severity = "warning",
            Text = $"{node.Name}: the index of its keys needs {Words.Percent(share)} of memory-mb, now or when it "
                + "next grows; raise memory-mb or add a node",
            SinceUnixMs = 0,
            Node = node.Name,
            Value = share,
            Limit = IndexShareMax,
        };
}
