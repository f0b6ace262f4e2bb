using System.Runtime.InteropServices;

namespace ShardStore.Simulation.World;

/// <summary>How often things happened. A fault kind that never fired proves nothing.</summary>
public sealed class RunCounters
{
    private readonly Dictionary<string, long> _counts = [];

    public IReadOnlyDictionary<string, long> All => new SortedDictionary<string, long>(_counts, StringComparer.Ordinal);

    public long this[string name] => _counts.GetValueOrDefault(name);

    public void Count(string name, long by = 1) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_counts, name, out _) += by;

    public void Add(RunCounters other)
    {
        foreach (var (name, count) in other._counts)
            Count(name, count);
    }
}
