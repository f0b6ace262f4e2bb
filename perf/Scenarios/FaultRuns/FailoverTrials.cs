using ShardStore.Tests;
using ShardStore.Tests.Load;
using ShardStore.Tests.Nemesis;

namespace ShardStore.Scenarios.FaultRuns;

/// <summary>The busiest node is lost again and again. A trial's figure is the longest time without an acknowledged
/// write of the shards that it led, as the SDK's callers on them see it, at default settings.</summary>
internal sealed class FailoverTrials(NemesisCluster cluster, FailoverKind kind)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    public async Task RunAsync(Run run, int trials)
    {
        var shape = new LoadShape
        {
            Name = kind.ToString(),
            Shards = NemesisCluster.Shards,
            WorkersAShard = 2,
            ValueBytes = 100,
        };
        await using var load = await CheckedLoad.StartAsync(cluster.Endpoints, shape);
        for (var trial = 1; trial <= trials; trial++)
        {
            await cluster.WaitHealthyAsync();
            await load.WaitServedAsync(Patience);
            run.Record("Seconds without a write", await LoseLeaderAsync(load));
        }
        await load.StopAsync();
        var lost = await load.ReadBackAsync(cluster.Endpoints);
        run.Expect(lost.Count == 0, $"no write is lost: {string.Join('\n', lost)}");
    }

    private async Task<double> LoseLeaderAsync(CheckedLoad load)
    {
        var (leader, led) = (0, Array.Empty<int>());
        // The node that has just returned may still report the leaders that it knew.
        await Waiting.UntilAsync(
            async () =>
            {
                leader = await cluster.BusiestAsync();
                led = [.. (await cluster.Api.ShardsAsync()).Where(shard => shard.Leader == $"n{leader + 1}")
                    .Select(shard => shard.Id)];
                return led.Length > 0;
            },
            Patience, () => "the busiest node leads no shard");
        load.ResetGaps();
        await LoseAsync(leader);
        await load.WaitServedAsync(Patience);
        await load.WaitServedAsync(Patience);
        var gap = led.Max(shard => load.Histories[shard - 1].LongestGap).TotalSeconds;
        await GiveBackAsync(leader);
        return gap;
    }

    private Task LoseAsync(int leader)
    {
        if (kind == FailoverKind.Kill)
            return cluster.KillAsync(leader);
        if (kind == FailoverKind.Stall)
            return cluster.Disks[leader].FreezeAsync();
        cluster.Lan.CutOff(leader);
        return Task.CompletedTask;
    }

    private Task GiveBackAsync(int leader)
    {
        if (kind == FailoverKind.Stall)
            return cluster.Disks[leader].ThawAsync();
        if (kind == FailoverKind.Kill)
            cluster.Start(leader);
        else
            cluster.Lan.Heal(leader);
        return Task.CompletedTask;
    }
}
