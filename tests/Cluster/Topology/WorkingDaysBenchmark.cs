using System.Net;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Redis;
using ShardStore.Tests.Topology;

namespace ShardStore.Cluster.Tests.Topology;

/// <summary>Six nodes in three zones. The clients of eu-a and those of us-a, 80 ms away, work by turns during a day of
/// 48 seconds, and both send a few requests all the time. It needs root for the network namespaces.</summary>
[Collection(MeasuringCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class WorkingDaysBenchmark(ITestOutputHelper output)
{
    private const int Shards = 6;
    private const int StepMs = 2000;
    private const int DayMs = 24 * StepMs;
    private const int WorkingMs = 7 * StepMs;
    private const int BatchMs = 250;

    /// <summary>The entry rates of nodes cannot be imported, so the forecasts learn them from these days.</summary>
    private const int LearningDays = 4;
    private const int ScoredDays = 3;

    /// <summary>The horizon and the cooldowns shrink with the day.</summary>
    private const string Policy = """
        { "format": 1, "splits": "off", "triggers": { "horizonMinutes": 0.4 },
          "limits": { "cooldownSeconds": 8, "leaderCooldownSeconds": 4, "reversalCooldowns": 1 },
          "topology": { "pricePerGigabyte": { "betweenZones": 0.02, "betweenRegions": 0.09 } } }
        """;

    private readonly Figures _figures = new(output);

    private static long NowMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    [SoakFact]
    public async Task Leaders_move_before_each_working_day_and_at_most_twice_a_day()
    {
        await using var cluster = await ZonedCluster.StartAsync(
            ["eu-a", "eu-b", "us-a", "eu-a", "eu-b", "us-a"],
            [("eu-a", "eu-b", 2), ("eu-a", "us-a", 80), ("eu-b", "us-a", 80)],
            "--shards", $"{Shards}", "--loops", "1", "--forecast-step-seconds", $"{StepMs / 1000}",
            "--forecast-season-steps", $"{DayMs / StepMs}");
        await cluster.Api.SetPolicyAsync(Policy);
        var startMs = ((NowMs / StepMs) + 1) * StepMs;
        var (scoredMs, endMs) = (startMs + (LearningDays * DayMs), startMs + ((LearningDays + ScoredDays) * DayMs));
        var load = Task.WhenAll(cluster.Hosts.Where(host => cluster.Zones[host] != "eu-b").Select(host => LoadAsync(
            cluster.StandaloneOf(host), startMs + (cluster.Zones[host] == "us-a" ? DayMs / 2 : 0), endMs)));

        var ready = new List<int>();
        for (var turn = 1; turn < 2 * (LearningDays + ScoredDays) && !load.IsCompleted; turn++)
        {
            var (zone, beginMs) = (turn % 2 == 0 ? "eu-a" : "us-a", startMs + (turn * DayMs / 2));
            await UntilAsync(beginMs - BatchMs);
            var led = (await cluster.Api.ShardsAsync())
                .Count(shard => shard.Leader is { } node && cluster.ZoneOf(node) == zone);
            _figures.Write($"day {(turn / 2) + 1}: {zone} leads {led} of {Shards} shards when its clients start");
            if (beginMs >= scoredMs)
                ready.Add(led);
        }
        await load;

        // The transfers for the first working day precede it, so days are counted from the end of the one before.
        var fromMs = scoredMs - (DayMs / 2) + WorkingMs;
        var moves = Array.FindAll(
            await cluster.Api.MigrationsAsync(),
            move => move.StartedUnixMs >= fromMs && move.StartedUnixMs < fromMs + (ScoredDays * DayMs));
        Report(moves, startMs);
        Assert.Equal(Enumerable.Repeat(Shards, 2 * ScoredDays), ready);
        Assert.All(
            moves.CountBy(move => (move.Shard, Day: (move.StartedUnixMs - fromMs) / DayMs)),
            count => Assert.InRange(count.Value, 1, 2));
    }

    private void Report(MigrationView[] moves, long startMs)
    {
        foreach (var move in moves.OrderBy(move => move.Id))
        {
            var earlyMs = (DayMs / 2) - ((move.StartedUnixMs - startMs) % (DayMs / 2));
            _figures.Write($"{earlyMs / 1000.0:0.0} s before the next working day, {move.Stage}: {move.Reason}");
        }
    }

    /// <summary>One request in ten writes. The batches keep to the clock, whatever their latency.</summary>
    private static async Task LoadAsync(IPEndPoint node, long firstDayMs, long endMs)
    {
        using var client = await RespClient.ConnectAsync(node);
        var sent = 0;
        for (var atMs = NowMs / BatchMs * BatchMs; atMs < endMs; atMs += BatchMs)
        {
            await UntilAsync(atMs);
            var isWorking = atMs >= firstDayMs && (atMs - firstDayMs) % DayMs < WorkingMs;
            string[] batch =
            [
                .. Enumerable.Range(sent, isWorking ? 40 : 2)
                    .Select(number => number % 10 == 9 ? $"SET key:{number % 997} value" : $"GET key:{number % 997}"),
            ];
            sent += batch.Length;
            var replies = await Task.Factory.StartNew(
                () => client.Pipeline(batch), CancellationToken.None, TaskCreationOptions.LongRunning,
                TaskScheduler.Default);
            Assert.DoesNotContain(replies, reply => reply.StartsWith('-'));
        }
    }

    private static Task UntilAsync(long unixMs) => Waiting.LastAsync(TimeSpan.FromMilliseconds(unixMs - NowMs));
}
