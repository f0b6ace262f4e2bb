using System.Collections.Immutable;
using System.Diagnostics;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Scans this node's shards for a <see cref="KeyInventory"/> when somebody asks, so that writes need not keep
/// counters for it. One shard is scanned at a time, in short slices between which it serves requests. Thread-safe.
/// </summary>
public sealed class KeyInventoryScanner(ReplicaHosts hosts)
{
    private const int KeysPerSlice = 2048;

    /// <summary>A slow scan is reused for this multiple of its duration, which limits the cost of polling.</summary>
    private const int ReuseFactor = 20;

    private static readonly TimeSpan s_slow = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private Task<KeyInventory>? _latest;
    private ImmutableArray<int> _shards = [];
    private long _reusedUntilMs;

    /// <summary>Starts a scan, unless one is in progress or a slow one has ended recently.</summary>
    public Task<KeyInventory> GetAsync(ImmutableArray<int> shards)
    {
        lock (_gate)
        {
            var isRecent = Environment.TickCount64 < _reusedUntilMs && shards.SequenceEqual(_shards);
            if (_latest is null || (_latest.IsCompleted && !isRecent))
                (_shards, _reusedUntilMs, _latest) = (shards, 0, Task.Run(() => ScanAsync(shards)));
            return _latest;
        }
    }

    private async Task<KeyInventory> ScanAsync(ImmutableArray<int> shards)
    {
        var began = Stopwatch.GetTimestamp();
        var inventory = new KeyInventory();
        foreach (var shard in shards)
        {
            var scan = new ShardScan(hosts.Of((ulong)shard), shard, inventory);
            while (await scan.TryNextSliceAsync().ConfigureAwait(false))
            {
                // Each call scans one slice.
            }
        }
        var took = Stopwatch.GetElapsedTime(began);
        lock (_gate)
            _reusedUntilMs = took < s_slow ? 0 : Environment.TickCount64 + (long)(ReuseFactor * took.TotalMilliseconds);
        return inventory;
    }

    /// <summary>Gives up if the replica leaves the node, is corrupt or gets another store.</summary>
    private sealed class ShardScan(ReplicaHost host, int shard, KeyInventory inventory)
    {
        private IKeyValueStore? _store;
        private KeyCursor _cursor;

        public Task<bool> TryNextSliceAsync() => host.CallAsync<bool>(done =>
        {
            if (host.Group((ulong)shard) is { } group)
                group.Applier.WhenFree(() => Scan(group, done));
            else
                done(false);
        });

        private void Scan(ReplicaGroup group, Action<bool> done)
        {
            var store = _store ??= group.Machine.Store;
            if (group.Stopped || !host.Damage.IsSound(group) || store != group.Machine.Store)
            {
                done(false);
                return;
            }
            group.Applier.RunInBackground(() => _cursor = store.ScanKeys(_cursor, KeysPerSlice, inventory), failure =>
            {
                if (failure is StorageCorruptException corruption)
                    host.Damage.Report(group, corruption);
                else if (failure is not null)
                    host.OnBackgroundFailure(group, "scanning keys for statistics", failure);
                else if (_cursor == default)
                    inventory.Shards.Add(shard);
                done(failure is null && _cursor != default);
            });
        }
    }
}
