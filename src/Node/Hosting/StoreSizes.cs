using System.Diagnostics;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;

namespace ShardStore.Node.Hosting;

/// <summary>Measures the files of a node's stores in turn. Listing them takes longer the more data there is, so it gets
/// a fixed share of the time. Used by one thread at a time, which must not be an event loop.</summary>
internal sealed class StoreSizes
{
    private static readonly TimeSpan s_perSecond = TimeSpan.FromMilliseconds(2);

    private TimeSpan _credit;
    private int _next;

    /// <summary>Called once a second.</summary>
    public void Measure(IReadOnlyList<(IKeyValueStore Store, ShardMeter Meter)> replicas)
    {
        _credit = _credit < TimeSpan.Zero ? _credit + s_perSecond : s_perSecond;
        for (var left = replicas.Count; left > 0 && _credit > TimeSpan.Zero; left--)
        {
            var (store, meter) = replicas[_next = (_next + 1) % replicas.Count];
            var started = Stopwatch.GetTimestamp();
            if (SizeOf(store) is { } bytes)
                meter.SetDiskBytes(bytes);
            _credit -= Stopwatch.GetElapsedTime(started);
        }
    }

    /// <summary>Null if the replica has just been removed, or has deleted a file during the listing.</summary>
    private static long? SizeOf(IKeyValueStore store)
    {
        try
        {
            return store.DiskBytes;
        }
        catch (IOException)
        {
            return null;
        }
    }
}
