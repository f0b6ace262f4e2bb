using ShardStore.Engine;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Tenants;
using ShardStore.Storage;

namespace ShardStore.Node.Coordination.Eviction;

/// <summary>Connects one loop to the <see cref="TenantExchange"/>: it supplies the sizes of the shards that the loop
/// leads, and closes the databases of the tenants whose total has reached their quota. An ordinary write does not count
/// by itself, so a tenant can exceed its quota by what it sends during one exchange. Owned by the loop.</summary>
internal sealed class StorageQuotas
{
    private readonly ReplicaHost _host;
    private readonly TenantExchange _exchange;
    private volatile Dictionary<int, Destinations> _led = [];
    private (TenantDirectory? Directory, long? TotalsMicros) _applied;
    private long _nextMicros;

    private StorageQuotas(ReplicaHost host, TenantExchange exchange)
    {
        (_host, _exchange) = (host, exchange);
        host.Ticked += Tick;
    }

    public static void Attach(ReplicaHosts hosts, TenantExchange exchange)
    {
        var loops = hosts.All.Select(host => new StorageQuotas(host, exchange)).ToArray();
        exchange.BytesByDatabase = shard =>
            loops[hosts.Of((ulong)shard).Options.Loop]._led.GetValueOrDefault(shard)?.MeasureOtherKeys();
    }

    /// <summary>Also recognizes the error of a transaction that a full quota has aborted.</summary>
    public static bool IsRefusal(ReadOnlySpan<byte> error) => error.IndexOf("OOM tenant '"u8) >= 0;

    private void Tick(long nowMicros)
    {
        var directory = _host.Tenants.Directory;
        if (_applied != (directory, _exchange.UpdatedMicros))
            UpdateQuotas(directory);
        if (nowMicros < _nextMicros || (!directory.HasTenants && _led.Count == 0))
            return;
        _nextMicros = nowMicros + TenantExchange.PeriodMicros;
        // A new leader that is still applying its log would report too little.
        _led = _host.Groups
            .Where(group => directory.HasTenants && group is { Shard: not null, IsReadyLeader: true, IsServing: true })
            .ToDictionary(group => (int)group.Id, group => group.Shard!.Commands.Outboxes.Destinations);
    }

    private void UpdateQuotas(TenantDirectory directory)
    {
        _applied = (directory, _exchange.UpdatedMicros);
        var quotas = directory.All.Where(static tenant => tenant.Rules.BytesMax > 0)
            .ToDictionary(tenant => tenant, tenant => new Quota(tenant, tenant.Rules.BytesMax, _exchange));
        _host.Admission.Quotas = quotas.Count == 0 ? DatabaseQuotas.None : new DatabaseQuotas(
            [.. Enumerable.Range(0, Databases.CountMax).Select(directory.OfDatabase).Select(quotas.GetValueOrDefault)]);
    }

    private sealed class Quota(Tenant tenant, long bytesMax, TenantExchange exchange) : IStorageQuota
    {
        private const string Advice = "delete keys, or raise its bytesMax in the policy";
        private const int SmallBytes = 16 << 10;

        /// <summary>A full pipeline of writes that are not measured fits into the remaining room.</summary>
        private const int UnmeasuredWrites = 1024;

        private readonly long _roomBytes = bytesMax - tenant.Totals.StoredBytes;

        public string? Refusal => _roomBytes <= 0 ? Full : null;

        public long MeasuredBytesMin => Math.Max(SmallBytes, _roomBytes / UnmeasuredWrites);

        private string Full =>
            field ??= $"OOM tenant '{tenant.Name}' has reached its storage quota of {bytesMax} bytes; {Advice}";

        /// <summary>Like any other write, it may cross the quota, but not by more than the quota itself.</summary>
        public string? RefusalOfGrowth(long bytes, long earlierBytes)
        {
            var roomBytes = bytesMax - exchange.StoredBytesNow(tenant) - earlierBytes;
            return roomBytes <= 0 ? Full : bytes - roomBytes <= bytesMax ? null
                : $"OOM tenant '{tenant.Name}' has no room for {bytes} more bytes in its storage quota of {bytesMax} "
                    + $"bytes; {Advice}";
        }
    }
}
