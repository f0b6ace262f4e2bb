using System.Globalization;

namespace ShardStore.Balancer;

/// <summary>Advises spreading the clients of a node that their <see cref="EntryLoad"/> overloads.</summary>
/// <param name="Advice">What the operator reads.</param>
/// <param name="Relief">The fraction of the node's capacity that evenly spread clients would free.</param>
internal sealed record ClientSpread(Advice Advice, double Relief)
{
    /// <summary>Spreading must take this part of the node's load away to count as the remedy.</summary>
    private const double ReliefShareMin = 0.2;

    /// <summary>Null if the node has about as many clients as the others, or if they are not the cause.</summary>
    public static ClientSpread? Of(PlanState state, int node, OverloadOutlook outlook)
    {
        if (outlook.Resource != Resource.Cpu || state.Entries.IsEmpty)
            return null;
        var (cpu, load) = (state.Cpu, outlook.Median.Max());
        var span = state.Grid.Times.FirstStep + outlook.Median.IndexOf(load);
        int[] nodes = [.. Enumerable.Range(0, state.Nodes.Length).Where(at => at == node || state.Traits.IsUsable(at))];
        var own = cpu.EntryAmount(node, span) / cpu.Capacity(node);
        var relief = own - (nodes.Sum(at => cpu.EntryAmount(at, span)) / nodes.Sum(cpu.Capacity));
        if (load <= outlook.Threshold || relief < ReliefShareMin * load)
            return null;
        var requests = state.Entries.Median(node)[span] * Math.Min(relief, load - outlook.Threshold) / own;
        var text = string.Create(
            CultureInfo.InvariantCulture,
            $"At its peak, {state.NameOf(node)} needs {100 * own:F0}% of its CPU for forwarding and other work for its "
            + $"own clients, which no move can take away. Spread the clients over more nodes, so that at least "
            + $"{requests:F0} requests/s enter elsewhere.");
        return new ClientSpread(new Advice(AdviceKind.SpreadClients, outlook.Node, null, requests, text), relief);
    }
}
