using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>The cost model in force, for people and programs.</summary>
internal static class CostViews
{
    private const double Micros = 1e6;

    public static CostView Of(ClusterReading reading, ControllerRound round)
    {
        var costs = round.Snapshot.Costs;
        var errors = costs.Errors;
        return new CostView
        {
            ReadMicros = new(costs.ReadCpuSeconds * Micros, errors?.Read * Micros),
            WriteMicros = new(costs.WriteCpuSeconds * Micros, errors?.Write * Micros),
            FollowerWriteMicros = new(costs.FollowerWriteCpuSeconds * Micros, errors?.FollowerWrite * Micros),
            ForwardMicros = new(costs.ForwardCpuSeconds * Micros, errors?.Forward * Micros),
            FollowerReadMicros = new(costs.FollowerReadCpuSeconds * Micros, errors?.FollowerRead * Micros),
            TransactionMicros = new(costs.TransactionCpuSeconds * Micros, errors?.Transaction * Micros),
            LogEntryMicros = costs.LogEntryCpuSeconds * Micros,
            WritesPerLogEntry = costs.WritesPerLogEntry,
            IdleCores = new(costs.IdleCores, errors?.Idle),
            Samples = costs.SampleWeight,
            ResidualCores = errors?.Residual,
            Nodes = [.. reading.View.Nodes.OrderBy(node => node.Number).Select(node => Of(reading, round, node))
                .OfType<NodeCostView>()],
        };
    }

    private static NodeCostView? Of(ClusterReading reading, ControllerRound round, NodeRecord node)
    {
        if (reading.IsDown(node.Number) || reading.Known(node.Number)?.Utilization is not { } used)
            return null;
        var unattributed = Math.Max(0, used.CpuShare - used.CpuAttributedShare);
        var load = round.Snapshot.Nodes.FirstOrDefault(load => load.Id.Value == node.Number);
        return new NodeCostView(node.Name, used.CpuShare * node.CapacityCores, unattributed * node.CapacityCores)
        {
            Speed = load?.Speed ?? 1,
            EntryCores = (load?.Entry.CoresPerRequest * load?.Entry.RequestsPerSecond / load?.Speed) ?? 0,
        };
    }
}
