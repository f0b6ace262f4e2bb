namespace ShardStore.Balancer;

/// <summary>Predicts what more or fewer shards would cost. The writes that reach a shard during one iteration of its
/// event loop share a Raft entry, and each entry has a fixed cost on every replica. Writes are assumed to arrive at
/// random, and the length of an iteration is chosen to explain the measured writes per entry.</summary>
internal sealed class WriteBatching
{
    private const int Halvings = 40;

    private readonly double _entryCpuSeconds;
    private readonly double _iterationSeconds;

    public WriteBatching(IEnumerable<ShardLoad> shards, CostModel costs)
    {
        _entryCpuSeconds = costs.LogEntryCpuSeconds;
        double[] rates = [.. shards.Select(shard => shard.Demand.WritesPerSecond).Where(rate => rate > 0)];
        if (rates.Length == 0 || costs.WritesPerLogEntry is not (> 1 and var perEntry))
            return;
        // No shard has more than one entry per iteration, which bounds the search.
        var entries = rates.Sum() / perEntry;
        var (shortest, longest) = (0.0, rates.Length / entries);
        for (var i = 0; i < Halvings; i++)
        {
            _iterationSeconds = (shortest + longest) / 2;
            (rates.Sum(EntriesPerSecond) > entries ? ref shortest : ref longest) = _iterationSeconds;
        }
    }

    /// <summary>What the entries of a shard cost each of its replicas.</summary>
    public double Cores(double writesPerSecond) => _entryCpuSeconds * EntriesPerSecond(writesPerSecond);

    /// <summary>Adds the cost of a piece's smaller entries to the CPU that it has inherited from its parent.</summary>
    public ShardLoad Charge(ShardLoad piece, ShardLoad parent)
    {
        var (writes, all) = (piece.Demand.WritesPerSecond, parent.Demand.WritesPerSecond);
        return _iterationSeconds > 0 && all > 0
            ? piece with { AttributedCpuCores = piece.AttributedCpuCores + Cores(writes) - (Cores(all) * writes / all) }
            : piece;
    }

    private double EntriesPerSecond(double writesPerSecond) => _iterationSeconds > 0
        ? (1 - Math.Exp(-writesPerSecond * _iterationSeconds)) / _iterationSeconds
        : writesPerSecond;
}
