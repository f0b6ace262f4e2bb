using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Running;

/// <summary>How much the kernel held each node back, second by second, by its own record. A node that has no capacity
/// left cannot hide it there, while its CPU never reads as all that it may have: a period that ends in the middle of a
/// request is not used to its end.</summary>
/// <param name="read">What is on record of each node so far, from the first one on; of none while no limit is set.
/// </param>
internal sealed class HeldSeconds(Func<IReadOnlyList<HeldBack>> read)
{
    /// <summary>Of the periods of a second. Requests come by chance: a node that has just enough is held back in every
    /// second period, too, and nothing but work that waits fills four of five.</summary>
    public const double FullShare = 0.8;

    private readonly Dictionary<(int Node, long Second), double> _shares = [];

    public async Task RunAsync(CancellationToken stop)
    {
        var (atMs, held) = (NowMs(), read());
        while (!stop.IsCancellationRequested)
        {
            await Waiting.LastAsync(TimeSpan.FromMilliseconds(1000 - (NowMs() % 1000)));
            var (nextMs, next) = (NowMs(), read());
            for (var node = 1; node <= held.Count; node++)
                Add(node, atMs, nextMs, next[node - 1].Periods - held[node - 1].Periods);
            (atMs, held) = (nextMs, next);
        }
    }

    /// <summary>Spreads what was counted between two moments over the seconds whose middle lies between them.</summary>
    public void Add(int node, long fromMs, long toMs, long periods)
    {
        if (toMs <= fromMs)
            return;
        var share = periods * (CpuLimit.PeriodMicros / 1000.0) / (toMs - fromMs);
        for (var second = (fromMs + 499) / 1000; (second * 1000) + 500 < toMs; second++)
            _shares[(node, second)] = Math.Min(1, share);
    }

    /// <summary>Of the periods of a second; null where nothing was read.</summary>
    public double? At(int node, long second) => _shares.TryGetValue((node, second), out var share) ? share : null;

    /// <summary>Node-seconds of a time in which a node was full.</summary>
    public int Full(int nodes, SecondRange range) => Enumerable.Range(1, nodes)
        .Sum(node => range.Seconds().Count(second => At(node, second) >= FullShare));

    private static long NowMs() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
}
