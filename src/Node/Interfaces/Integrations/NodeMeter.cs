using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ShardStore.Node.Interfaces.Admin.Metrics;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>Exposes the latest <see cref="MetricSet"/> as the instruments of one <see cref="Meter"/>.</summary>
internal sealed class NodeMeter(string node) : IDisposable
{
    public const string Name = "ShardStore.Node";

    /// <summary>One for each shard that there can be. The package takes the memory for so many at once.</summary>
    private const int SeriesMaxByShard = 4200;

    /// <summary>Of a forecast each node has fourteen, of the others one.</summary>
    private const int SeriesMax = 1000;

    private readonly Meter _meter = new(new MeterOptions(Name) { Scope = node });
    private readonly ConcurrentDictionary<string, IReadOnlyList<Measurement<double>>> _samples = [];

    /// <summary>Several nodes may share a process.</summary>
    public bool Owns(Instrument instrument) => instrument.Meter == _meter;

    public int SeriesMaxOf(Instrument instrument) =>
        _samples.GetValueOrDefault(instrument.Name, []).Any(sample => HasLabel(sample, "shard"))
            ? SeriesMaxByShard
            : SeriesMax;

    /// <summary>A metric that is no longer in the set gets no more samples.</summary>
    public void Show(MetricSet metrics)
    {
        var known = _samples.Keys.ToHashSet();
        foreach (var family in metrics.Families)
        {
            foreach (var part in family.Samples.GroupBy(sample => family.Name + sample.Suffix))
            {
                _samples[part.Key] = [.. part.Select(sample => sample.Measurement)];
                if (!known.Remove(part.Key))
                    Add(part.Key, family);
            }
        }
        foreach (var gone in known)
            _samples[gone] = [];
    }

    public void Dispose() => _meter.Dispose();

    private static bool HasLabel(Measurement<double> sample, string label) =>
        sample.Tags.ToArray().Any(tag => tag.Key == label);

    private void Add(string name, MetricFamily family)
    {
        IReadOnlyList<Measurement<double>> Observe() => _samples[name];
        if (family.Type == "counter")
            _meter.CreateObservableCounter(name, Observe, unit: null, family.Help);
        else if (family.Type == "gauge" || HasLabel(_samples[name][0], "quantile"))
            _meter.CreateObservableGauge(name, Observe, unit: null, family.Help);
        else
            // What a histogram has counted. .NET has none that is observed, and a counter would be called "_total".
            _meter.CreateObservableUpDownCounter(name, Observe, unit: null, family.Help);
    }
}
