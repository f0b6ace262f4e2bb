using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Clients;

/// <summary>Checks that the version of a key grows with every change and with nothing else, whichever shard holds the
/// key. No two writes of a run give a key the same value.</summary>
public sealed class FencingTokens
{
    private readonly Dictionary<string, Seen> _highest = [];

    public readonly record struct Seen(ulong Version, string? Value);

    public Seen Highest(string key) => _highest.GetValueOrDefault(key);

    /// <summary>Compares what a read returned with the highest version that was known when it began.</summary>
    public void Check(string key, Seen before, Seen read)
    {
        if (read.Value == before.Value ? read.Version != before.Version : read.Version <= before.Version)
            SimulatedWorld.Fail($"key {key}: read {read} after {before}");
        if (read.Version > Highest(key).Version)
            _highest[key] = read;
    }
}
