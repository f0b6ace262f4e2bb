using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Adds up the tenant reports of all nodes on the controller or its deputy. Owned by the first loop.
/// </summary>
internal sealed class TenantLedger(long startMicros)
{
    /// <summary>The clients of a node that has been silent for this long are taken to have gone elsewhere.</summary>
    private const long ReportLifeMicros = 2_000_000;

    private readonly SortedDictionary<int, (TenantRateRow[] Rows, long AtMicros)> _rates = [];
    private readonly SortedDictionary<int, TenantShardRow[]> _shards = [];

    // By shard and not by node, so that a change of the leader neither loses nor doubles any data.
    private readonly Dictionary<int, TenantBytesRow[]> _bytes = [];

    public IEnumerable<TenantShardRow> Shards => _shards.Values.SelectMany(rows => rows);

    public void Add(TenantReport report, long nowMicros)
    {
        _rates[report.Node] = (report.Rates, nowMicros);
        if (report.Shards is { } shards)
            _shards[report.Node] = shards;
        foreach (var rows in report.Bytes.GroupBy(row => row.Shard))
            _bytes[rows.Key] = [.. rows];
    }

    /// <summary>A new controller must not answer before this, or each node would take itself for the only one.
    /// </summary>
    public bool HasHeardEnough(ShardMap map, long nowMicros) =>
        nowMicros - startMicros >= ReportLifeMicros || map.Nodes.All(node => _rates.ContainsKey(node.Number));

    public bool HasMajority(ShardMap map, long nowMicros) => 2 * CountCurrent(nowMicros) > map.Nodes.Length;

    public bool IsUnused(long nowMicros) => CountCurrent(nowMicros) == 0;

    public TenantTotalRow[] Totals(TenantDirectory tenants, ShardMap map, long nowMicros)
    {
        foreach (var node in _rates.Keys.Where(node => nowMicros - _rates[node].AtMicros > ReportLifeMicros).ToArray())
        {
            _rates.Remove(node);
            _shards.Remove(node);
        }
        foreach (var shard in _bytes.Keys.Where(map.Retired.ContainsKey).ToArray())
            _bytes.Remove(shard);
        var (rates, bytes) = (new Dictionary<int, TenantRates>(), new Dictionary<int, long>());
        foreach (var row in _rates.Values.SelectMany(report => report.Rows))
            rates[row.Tenant] = rates.GetValueOrDefault(row.Tenant).Plus(row.Rates);
        foreach (var row in map.Shards.SelectMany(shard => _bytes.GetValueOrDefault(shard.Id, [])))
            bytes[row.Tenant] = bytes.GetValueOrDefault(row.Tenant) + row.Bytes;
        // After a split or a change of the controller, a shard that has not been reported yet is not empty.
        var isComplete = map.Shards.All(shard => _bytes.ContainsKey(shard.Id));
        return
        [
            .. tenants.All.Select(tenant => new TenantTotalRow(
                Math.Max(bytes.GetValueOrDefault(tenant.Id), isComplete ? 0 : tenant.Totals.StoredBytes),
                tenant.Id, _rates.Count, rates.GetValueOrDefault(tenant.Id))),
        ];
    }

    private int CountCurrent(long nowMicros) =>
        _rates.Values.Count(report => nowMicros - report.AtMicros <= ReportLifeMicros);
}
