using ShardStore.Engine;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Tenants;
using ShardStore.Storage;

namespace ShardStore.Node.Coordination.Eviction;

/// <summary>Connects one loop to the <see cref="TenantExchange"/>: it supplies the sizes of the shards that the loop
/// leads, and closes the databases of the tenants whose total has reached their quota. No write counts against a quota
/// by itself, so a tenant can exceed it by what it writes during one exchange. Owned by the loop.</summary>
internal sealed class StorageQuotas
{
    private readonly ReplicaHost _host;
    private volatile Dictionary<int, IKeyValueStore> _led = [];
    private (TenantDirectory? Directory, ulong Databases) _full;
    private long _nextMicros;

    private StorageQuotas(ReplicaHost host)
    {
        _host = host;
        host.Ticked += Tick;
    }

    public static void Attach(ReplicaHosts hosts, TenantExchange exchange)
    {
        var loops = hosts.All.Select(host => new StorageQuotas(host)).ToArray();
        exchange.BytesByDatabase = shard =>
            loops[hosts.Of((ulong)shard).Options.Loop]._led.GetValueOrDefault(shard)?.MeasureDatabases();
    }

    /// <summary>Also recognizes the error of a transaction that a full quota has aborted.</summary>
    public static bool IsRefusal(ReadOnlySpan<byte> error) => error.IndexOf("OOM tenant '"u8) >= 0;

    private static bool IsFull(Tenant tenant) =>
        tenant.Rules.BytesMax is > 0 and var bytesMax && tenant.Totals.StoredBytes >= bytesMax;

    private static string RefusalOf(Tenant tenant) =>
        $"OOM tenant '{tenant.Name}' has reached its storage quota of {tenant.Rules.BytesMax} bytes; "
        + "delete keys, or raise its bytesMax in the policy";

    private void Tick(long nowMicros)
    {
        var directory = _host.Tenants.Directory;
        CloseFullDatabases(directory);
        if (nowMicros < _nextMicros || (!directory.HasTenants && _led.Count == 0))
            return;
        _nextMicros = nowMicros + TenantExchange.PeriodMicros;
        // A new leader that is still applying its log would report too little.
        _led = _host.Groups
            .Where(group => directory.HasTenants && group is { Shard: not null, IsReadyLeader: true, IsServing: true })
            .ToDictionary(group => (int)group.Id, group => group.Machine.Store);
    }

    private void CloseFullDatabases(TenantDirectory directory)
    {
        var databases = 0UL;
        for (var database = 0; directory.HasTenants && database < Databases.CountMax; database++)
            databases |= IsFull(directory.OfDatabase(database)) ? 1UL << database : 0;
        if (_full == (directory, databases))
            return;
        _full = (directory, databases);
        var refusals = new string?[Databases.CountMax];
        for (var database = 0; database < refusals.Length; database++)
            refusals[database] = (databases >> database & 1) == 0 ? null : RefusalOf(directory.OfDatabase(database));
        _host.Admission.FullDatabases = databases == 0 ? FullDatabases.None : new FullDatabases(refusals);
    }
}
