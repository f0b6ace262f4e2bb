using ShardStore.Cli.Tools.Bench;

namespace ShardStore.Scenarios.Stores;

/// <summary>A store that runs as real processes on this machine, to be measured; gone with its files at the end.
/// </summary>
internal interface IStoreCluster : IAsyncDisposable
{
    /// <summary>As in <c>--stores</c>.</summary>
    string Name { get; }

    KeySet KeySet { get; }

    /// <summary>What it consists of here, and what holds of a write that it has acknowledged: figures compare only
    /// under equal words.</summary>
    string Words { get; }

    /// <summary>The processes that were started; what they started in turn belongs to the store too.</summary>
    IReadOnlyList<StoreProcess> Processes { get; }

    /// <summary>False for a native program with all its data in memory, which is at full speed at once.</summary>
    bool NeedsWarmUp => true;

    /// <summary>Returns when the store serves all it should: after its start, and after it was paused.</summary>
    Task ReadyAsync(CancellationToken stop);

    /// <summary>Whether its protocol can carry the load.</summary>
    bool Takes(Workload load) => true;

    /// <summary>Writes every key once.</summary>
    Task FillAsync(CancellationToken stop);

    /// <summary>Sends a load's <see cref="Workload.Fill"/>.</summary>
    Task FillAsync(Workload load, CancellationToken stop);

    /// <summary>Loads it for some seconds.</summary>
    Task<BenchReport> LoadAsync(Workload load, int seconds, CancellationToken stop);

    /// <summary>Bytes each node has allocated since it started; empty for stores that do not tell.</summary>
    Task<long[]> AllocatedBytesAsync() => Task.FromResult<long[]>([]);
}
