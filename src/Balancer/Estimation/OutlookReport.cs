using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace ShardStore.Balancer;

/// <summary>Turns the planner's curves into what an operator reads: breach times and who causes them.</summary>
internal sealed class OutlookReport(PlanState state, TriggerRules rules, long nowMs)
{
    private readonly PlanTimes _times = state.Grid.Times;
    private readonly double _actSigmas = Gauss.Sigmas(rules.ActQuantile);
    private readonly double _highSigmas = Gauss.Sigmas(Math.Max(rules.ActQuantile, OverloadOutlook.HighLevelMin));
    private readonly (double Median, double Spread)[] _loads = new (double, double)[state.Grid.Times.Count];

    // Whose loads those are.
    private int _node;

    /// <summary>By node: that of its CPU, with the others in it.</summary>
    public ImmutableArray<OverloadOutlook> OfAll()
    {
        var outlooks = new OverloadOutlook[state.Nodes.Length];
        for (var node = 0; node < outlooks.Length; node++)
            outlooks[node] = Of(NodeChange.None(node));
        AddContributions(outlooks);
        return ImmutableCollectionsMarshal.AsImmutableArray(outlooks);
    }

    /// <summary>Of one node as a change would leave it, without what its shards contribute.</summary>
    public OverloadOutlook Of(NodeChange change) => Of(state.Cpu, change) with
    {
        Others =
        [
            .. state.Resources.Skip(1).Where(curves => double.IsFinite(curves.Capacity(change.Node)))
                .Select(curves => Of(curves, change)),
        ],
    };

    public OverloadOutlook Of(ResourceCurves curves, NodeChange change)
    {
        curves.Read(change, _loads);
        _node = change.Node;
        var (probability, actMs) = Crossing(curves.Limit, 1 - rules.ActQuantile);
        var steps = _loads[_times.FirstStep..];
        var (peak, excess, peakSpan) = (0.0, 0.0, 0);
        for (var span = 0; span < _loads.Length; span++)
        {
            var (median, spread) = _loads[span];
            peak = Math.Max(peak, median + (_actSigmas * spread));
            excess += _times.Seconds(span) * Gauss.MeanExcess(curves.Limit, median, spread);
            peakSpan = span >= _times.FirstStep && median > _loads[peakSpan].Median + 1e-9 ? span : peakSpan;
        }
        return new OverloadOutlook
        {
            Node = state.Nodes[change.Node].Id,
            Resource = curves.Resource,
            Threshold = curves.Limit,
            CurrentFraction = _loads[0].Median,
            StepSeconds = _times.StepSeconds,
            Median = [.. steps.Select(load => load.Median)],
            High = [.. steps.Select(load => load.Median + (_highSigmas * load.Spread))],
            Probability = probability,
            ExcessSeconds = excess,
            PeakFraction = actMs is null ? peak : LikelyPeak(Math.Max(peak, curves.Limit)),
            PeakMs = nowMs + (long)(_times.End(peakSpan) * 1000),
            BreachMsP50 = probability > 0.5 ? Crossing(curves.Limit, 0.5).AtMs : null,
            BreachMsAct = actMs,
        };
    }

    /// <summary>The chance of passing a level within the horizon, and when that of having passed it reaches a given
    /// one: at an announced rise, or else within its span in proportion. Null if never.</summary>
    private (double Probability, long? AtMs) Crossing(double level, double chance)
    {
        var crossing = new CrossingChance(level);
        var (before, atMs) = (0.0, default(long?));
        for (var span = 0; span < _loads.Length; span++)
        {
            var (median, spread) = _loads[span];
            // Spans within the first step are no new tries, nor are the steps of one guess.
            if (span == 0 || (span >= _times.FirstStep && !state.Grid.IsOneGuess))
                crossing.Add(median, spread);
            var after = Math.Max(before, Math.Max(crossing.Probability, Gauss.TailAbove(level, median, spread)));
            if (atMs is null && after > chance)
            {
                var left = (after - chance) / (after - before);
                var rise = span > 0 ? state.Grid.FirstRise(state.ShardsOf(_node), span, span) : null;
                atMs = nowMs + (long)(1000 * (rise ?? (_times.End(span) - (left * _times.Seconds(span)))));
            }
            before = after;
        }
        return (before, atMs);
    }

    /// <summary>The highest level that is passed at some time with the chance that is announced, which is more than
    /// that quantile of any one step. So a node that is expected to pass its limit has a peak above it.</summary>
    private double LikelyPeak(double passed)
    {
        for (var step = 0.512; step > 0.001; step /= 2)
            passed += Crossing(passed + step, 1 - rules.ActQuantile).AtMs is null ? 0 : step;
        return passed;
    }

    /// <summary>Goes from shard to shard: from node to node every look at a forecast would miss the cache.</summary>
    private void AddContributions(OverloadOutlook[] outlooks)
    {
        var parts = outlooks.Select((outlook, node) => (
            Span: Enumerable.Range(0, _times.Count).First(span => _times.End(span) * 1000 >= outlook.PeakMs - nowMs),
            Shards: new ShardContribution[state.ShardsOf(node).Length], Count: 0, All: 0.0, Untrusted: 0.0)).ToArray();
        for (var shard = 0; shard < state.Shards.Length; shard++)
        {
            foreach (var (node, _) in state.Replicas(shard))
            {
                ref var part = ref parts[node];
                var cores = state.Cpu.Amount(shard, state.HolderRole(shard, node), part.Span);
                part.Shards[part.Count++] = new ShardContribution(
                    state.IdOf(shard), state.Leader(shard) == node, cores);
                part.All += cores;
                part.Untrusted += state.Grid.IsTrusted(shard) ? 0 : cores;
            }
        }
        for (var node = 0; node < outlooks.Length; node++)
        {
            var part = parts[node];
            outlooks[node] = outlooks[node] with
            {
                Contributions = ImmutableCollectionsMarshal.AsImmutableArray(part.Shards),
                UntrustedShare = part.All > 0 ? part.Untrusted / part.All : 0,
                BackgroundCores = state.Cpu.Background(node) + state.Cpu.EntryAmount(node, part.Span),
                Entry = state.Entries.IsEmpty ? [] : EntryFractions(node),
            };
        }
    }

    private ImmutableArray<double> EntryFractions(int node) =>
    [
        .. Enumerable.Range(_times.FirstStep, _times.Count - _times.FirstStep)
            .Select(span => state.Cpu.EntryAmount(node, span) / state.Cpu.Capacity(node)),
    ];
}
