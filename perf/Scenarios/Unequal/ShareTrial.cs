using ShardStore.Balancer;
using ShardStore.Client;
using ShardStore.Tests.Nodes;
using static System.FormattableString;

namespace ShardStore.Scenarios.Unequal;

/// <summary>The first node can do less than it declares, under a constant load that uses all shards alike. It should
/// end with correspondingly fewer leaders, and no move should be reversed.</summary>
internal sealed class ShareTrial(AdminApi api, TextWriter output)
{
    private const double PerSecond = 500;
    private const double LeaderShareMax = 0.75;
    private static readonly TimeSpan s_duration = TimeSpan.FromSeconds(130);

    private int _errors;

    public static BalancingPolicy Policy { get; } =
        BalancingPolicy.Default with { Triggers = new TriggerRules { HorizonMinutes = 2 } };

    public async Task<bool> RunAsync(string[] endpoints, CancellationToken stop)
    {
        await using var client = await ShardStoreClient.ConnectAsync(new ClientOptions { Endpoints = endpoints }, stop);
        await using var load = new OpenLoad((number, isWrite) => _ = SendAsync(client, number, isWrite));
        load.PerSecond = PerSecond;
        await Task.Delay(s_duration, stop);
        var (shards, nodes, costs) = (await api.ShardsAsync(), await api.NodesAsync(), await api.CostsAsync());
        int[] leaders = [.. nodes.Select(node => shards.Count(shard => shard.Leader == node.Name))];
        foreach (var (node, cost, led) in nodes.Zip(costs.Nodes, leaders))
        {
            output.WriteLine(Invariant($"{node.Name}: {led} leaders, speed {cost.Speed:F2}, ")
                + Invariant($"{cost.Cores:F2} of {node.CapacityCores:F2} cores used"));
        }
        var moves = (await api.MigrationsAsync()).Where(move => move.PolicyVersion is not null).ToArray();
        foreach (var move in moves)
            output.WriteLine($"shard {move.Shard} from {move.From} to {move.To}: {move.Reason}");
        var reversed = moves.Count(move => moves.Any(earlier => earlier.Id < move.Id
            && (earlier.Shard, earlier.From, earlier.To) == (move.Shard, move.To, move.From)));
        output.WriteLine($"{moves.Length} moves, {reversed} reversed, {_errors} errors");
        return reversed == 0 && leaders[0] > 0 && leaders[0] <= LeaderShareMax * leaders.Skip(1).Average();
    }

    private async Task SendAsync(ShardStoreClient client, int number, bool isWrite)
    {
        var key = OpenLoad.Keys[number % OpenLoad.Keys.Length];
        try
        {
            await (isWrite ? client.SetAsync(key, new byte[100]).AsTask() : (Task)client.GetAsync(key).AsTask());
        }
        catch (Exception failure) when (failure is ClientException or ObjectDisposedException)
        {
            Interlocked.Increment(ref _errors);
        }
    }
}
