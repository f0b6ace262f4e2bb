using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>How the forecasts of one resource of a node have fared. Errors are mean absolute errors, in fractions of
/// the capacity.</summary>
/// <param name="LeadSeconds">How long before the measurements the forecasts were made.</param>
/// <param name="Comparisons">Their number. Older ones count less in the other figures.</param>
/// <param name="Error">That of the median.</param>
/// <param name="PresentError">That of expecting the use to stay as it was.</param>
/// <param name="Coverage">The fraction of the measurements that were within the range.</param>
public sealed record OutlookAccuracy(
    double LeadSeconds, int Comparisons, double Error, double PresentError, double Coverage);

/// <summary>The past of one resource of a node.</summary>
/// <param name="StartMs">The time of the first value.</param>
/// <param name="StepSeconds">The time between two values.</param>
/// <param name="Used">Fractions of the capacity, as far back as the outlook goes ahead.</param>
/// <param name="Accuracy">Null before the first comparison.</param>
public sealed record OutlookRecord(
    long StartMs, double StepSeconds, ImmutableArray<double> Used, OutlookAccuracy? Accuracy);

/// <summary>Once per step, compares what each node uses with the outlook of a quarter of the horizon earlier. An
/// outlook assumes that nothing moves, so one that a move has overtaken is not scored. It is not thread-safe.</summary>
public sealed class OutlookRecorder
{
    private const int LeadParts = 4;

    /// <summary>A day of five-minute steps.</summary>
    private const int ComparisonsWeighted = 288;

    /// <summary>A resource that hardly changes has a range of almost no width.</summary>
    private const double Resolution = 0.001;

    private Dictionary<(NodeId, Resource), Track> _tracks = [];

    public IReadOnlyDictionary<(NodeId, Resource), OutlookRecord> Observe(
        ClusterSnapshot snapshot, ImmutableArray<OverloadOutlook> outlooks, long nowMs)
    {
        var down = snapshot.Nodes.Where(node => node.State == NodeState.Down).Select(node => node.Id).ToHashSet();
        var moves = snapshot.RecentMoves.Select(move => (move.From, move.To, AtMs: move.EndedMs))
            .Concat(snapshot.InFlight.Select(move => (move.From, move.To, AtMs: nowMs)))
            .SelectMany(move => new[] { (Node: move.From, move.AtMs), (Node: move.To, move.AtMs) })
            .ToLookup(move => move.Node, move => move.AtMs);
        var tracks = new Dictionary<(NodeId, Resource), Track>();
        foreach (var outlook in outlooks.Where(cpu => !down.Contains(cpu.Node)).SelectMany(cpu => cpu.Others.Add(cpu)))
        {
            var key = (outlook.Node, outlook.Resource);
            var track = tracks[key] = _tracks.GetValueOrDefault(key) ?? new Track();
            track.Observe(outlook, moves[outlook.Node].DefaultIfEmpty(long.MinValue).Max(), nowMs);
        }
        _tracks = tracks;
        return tracks.ToDictionary(each => each.Key, each => each.Value.Record);
    }

    private readonly record struct Sample(long AtMs, double Used, double Median, double Width);

    private sealed class Track
    {
        private readonly List<Sample> _samples = [];
        private long _step;

        public OutlookRecord Record { get; private set; } = new(0, 0, [], null);

        public void Observe(OverloadOutlook outlook, long movedMs, long nowMs)
        {
            var (step, steps) = ((long)(nowMs / 1000.0 / outlook.StepSeconds), outlook.Median.Length);
            var isSameGrid = outlook.StepSeconds == Record.StepSeconds;
            if (isSameGrid && step == _step)
                return;
            if (!isSameGrid || step != _step + 1)
                _samples.Clear();
            var lead = Math.Max(1, steps / LeadParts);
            var accuracy = Record.Accuracy?.LeadSeconds == lead * outlook.StepSeconds ? Record.Accuracy : null;
            if (_samples.Count >= lead && _samples[^lead].AtMs > movedMs)
                accuracy = Score(accuracy ?? new(lead * outlook.StepSeconds, 0, 0, 0, 0), _samples[^lead], outlook);
            // Stored data is forecast for the end of each step, and a rate for its middle.
            var after = outlook.Resource.IsFilled() ? lead - 1 : Math.Min(lead, steps - 1);
            var median = (outlook.Median[lead - 1] + outlook.Median[after]) / 2;
            var high = (outlook.High[lead - 1] + outlook.High[after]) / 2;
            _samples.Add(new Sample(nowMs, outlook.CurrentFraction, median, high - median));
            _samples.RemoveRange(0, Math.Max(0, _samples.Count - steps));
            _step = step;
            Record = new(_samples[0].AtMs, outlook.StepSeconds, [.. _samples.Select(each => each.Used)], accuracy);
        }

        private static OutlookAccuracy Score(OutlookAccuracy known, Sample then, OverloadOutlook now)
        {
            var weight = 1.0 / Math.Min(known.Comparisons + 1, ComparisonsWeighted);
            var error = Math.Abs(now.CurrentFraction - then.Median);
            return known with
            {
                Comparisons = known.Comparisons + 1,
                Error = double.Lerp(known.Error, error, weight),
                PresentError = double.Lerp(known.PresentError, Math.Abs(now.CurrentFraction - then.Used), weight),
                Coverage = double.Lerp(known.Coverage, error <= then.Width + Resolution ? 1 : 0, weight),
            };
        }
    }
}
