using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Coordination.Transactions;

/// <summary>Estimates how often the requests that this node coordinates use each pair of shards. It looks at single
/// requests, because a batch also joins unrelated ones. Thread-safe.</summary>
internal sealed class JointUseMeter
{
    /// <summary>The time constant of the moving average.</summary>
    private const double MemorySeconds = 30;

    private const double PerSecondMin = 0.01;
    private const int PairsMax = 16_384;
    private const int ReportedMax = 2_048;

    /// <summary>A request with more shards reaches most nodes wherever the leaders are.</summary>
    private const int ShardsMax = 16;

    private readonly Dictionary<(int One, int Other), double> _rates = [];
    private long _fadedSeconds;

    /// <summary>Counts a request that stands for <paramref name="weight"/> others. Of a script's undeclared keys, only
    /// the lowest and the highest slot are known.</summary>
    public void Add(ClientRequest request, int weight, ShardMap map, long nowMicros)
    {
        var shards = new HashSet<int>();
        ShardCommands.VisitKeys(request.Spec, request.Arguments.List, (Shards: shards, Map: map),
            static (state, _, key) => state.Shards.Add(state.Map.ShardOfSlot(HashSlot.Of(key))!.Id));
        if (request.Script?.Slots is var (lowest, highest) && lowest < highest)
            shards.UnionWith([map.ShardOfSlot(lowest)!.Id, map.ShardOfSlot(highest)!.Id]);
        if (shards.Count is > 1 and <= ShardsMax)
            Add([.. shards.Order()], weight, nowMicros);
    }

    /// <summary>The highest rates. No pair has a higher one than its shards, so their totals are included.</summary>
    public JointUse[] Read(long nowMicros)
    {
        lock (_rates)
        {
            Fade(nowMicros);
            return [.. _rates.OrderByDescending(static each => each.Value).Take(ReportedMax).Select(
                static each => new JointUse(new ShardId(each.Key.One), new ShardId(each.Key.Other), each.Value))];
        }
    }

    private void Add(int[] shards, int weight, long nowMicros)
    {
        lock (_rates)
        {
            Fade(nowMicros);
            for (var i = 0; i < shards.Length; i++)
            {
                foreach (var other in shards.AsSpan(i))
                {
                    var pair = (shards[i], other);
                    if (_rates.TryGetValue(pair, out var rate) || _rates.Count < PairsMax || other == shards[i])
                        _rates[pair] = rate + (weight / MemorySeconds);
                }
            }
        }
    }

    private void Fade(long nowMicros)
    {
        var seconds = (nowMicros / 1_000_000) - _fadedSeconds;
        if (seconds <= 0)
            return;
        _fadedSeconds += seconds;
        var factor = Math.Exp(-seconds / MemorySeconds);
        foreach (var (pair, rate) in _rates)
        {
            if ((_rates[pair] = rate * factor) < PerSecondMin)
                _rates.Remove(pair);
        }
    }
}
