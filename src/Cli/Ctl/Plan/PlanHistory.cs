using ShardStore.Balancer;
using ShardStore.Balancer.Capacity;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Cli.Ctl.Plan;

/// <summary>Reads the history of the shards' mixes and sizes and of the tenants, on the steps of a plan's request
/// rates.</summary>
internal sealed class PlanHistory(AdminClient client, long startUnixS, int stepSeconds, int steps)
{
    public async Task<Dictionary<ShardId, ShardPast>> ShardsAsync(IEnumerable<ShardView> shards, CancellationToken stop)
    {
        var pasts = new Dictionary<ShardId, ShardPast>();
        foreach (var id in shards.Select(shard => shard.Id))
        {
            pasts[new ShardId(id)] = new ShardPast(
                await ReadAsync("shard", id, "readsPerSecond", stop),
                await ReadAsync("shard", id, "writesPerSecond", stop),
                await ReadAsync("shard", id, "bytesInPerSecond", stop),
                await ReadAsync("shard", id, "bytesOutPerSecond", stop),
                await ReadAsync("shard", id, "storedBytes", stop));
        }
        return pasts;
    }

    public async Task<List<TenantPast>> TenantsAsync(
        BalancingPolicy policy, IReadOnlyList<ShardView> shards, CancellationToken stop)
    {
        if (policy.Tenants.IsEmpty)
            return [];
        var pasts = new List<TenantPast>();
        foreach (var tenant in await client.GetAsync("tenants", AdminJson.Default.IReadOnlyListTenantView, stop))
        {
            var sizes = await ReadAsync("tenant", tenant.Id, "storedBytes", stop);
            pasts.Add(new TenantPast(
                tenant.Name, await ReadAsync("tenant", tenant.Id, "demandUnitsPerSecond", stop),
                await ReadAsync("tenant", tenant.Id, "servedUnitsPerSecond", stop), SharesOf(tenant, shards))
            {
                StoredBytes = tenant.Use?.StoredBytes ?? 0,
                GrowthBytesPerSecond = StorageTrend.Of(sizes, stepSeconds)?.BytesPerSecond ?? 0,
            });
        }
        return pasts;
    }

    private static Dictionary<ShardId, double> SharesOf(TenantView tenant, IReadOnlyList<ShardView> shards)
    {
        var (spread, fractions) = (new TenantSpread(), new double[shards.Count]);
        var busiest = tenant.BusiestShards ?? [];
        spread.Observe(
            [.. busiest.Select(part => (part.Shard, part.Share)), (0, 1 - busiest.Sum(part => part.Share))]);
        spread.Fill([.. shards.Select(shard => (shard.Id, shard.LastSlot - shard.FirstSlot + 1))], fractions);
        return shards.Select(shard => new ShardId(shard.Id)).Zip(fractions).ToDictionary();
    }

    private async Task<float[]> ReadAsync(string kind, int id, string metric, CancellationToken stop)
    {
        var path = $"series?kind={kind}&metric={metric}&id={id}&step={stepSeconds}&points={RollupLevel.StepBucketsMax}";
        var column = await client.GetAsync(path, AdminJson.Default.IReadOnlyListSeriesView, stop) is [var view, ..]
            ? new SeriesColumn(id, view.StartUnixMs / 1000, view.Values) : new SeriesColumn(id, 0, []);
        return
        [
            .. Enumerable.Range(0, steps)
                .Select(step => (float)(column.At(startUnixS + ((long)step * stepSeconds), stepSeconds) ?? double.NaN)),
        ];
    }
}
