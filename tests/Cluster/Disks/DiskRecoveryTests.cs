using System.Diagnostics;
using System.Globalization;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Disks;

/// <summary>A seed chooses the work, but not its timing. SHARDSTORE_DISK_SEEDS sets the number of runs.</summary>
[Trait("Category", Categories.Slow)]
public sealed class DiskRecoveryTests(ITestOutputHelper output)
{
    private const int DiskMb = 220;
    private const int RejectedBurstsMin = 6;
    private const int StepsMax = 1_000;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);
    private static readonly ClusterShape Shape = new()
    {
        Nodes = 2,
        Replicas = 1,
        Shards = 4,
        MemoryMb = 32,
        HasStandalonePorts = true,
        More = ["--disk-reserve-mb", "128", "--election-ms", "3000"],
    };

    [RootFact]
    public async Task Deleting_the_keys_restores_writes_after_any_work_has_filled_the_disks()
    {
        var runs = int.Parse(
            Environment.GetEnvironmentVariable("SHARDSTORE_DISK_SEEDS") ?? "2", CultureInfo.InvariantCulture);
        for (var run = 0; run < runs; run++)
            await FillAndDeleteAsync(seed: unchecked(TestSeed.Value + run));
    }

    private async Task FillAndDeleteAsync(int seed)
    {
        output.WriteLine($"{TestSeed.Variable}={seed}");
        List<SmallDisk> disks = [];
        await using var cluster = await LiveCluster.StartAsync(Shape, async made =>
        {
            for (var node = 0; node < Shape.Nodes; node++)
                disks.Add(made.Own(await SmallDisk.MountAsync(made.DirOf(node), DiskMb)));
        });
        using var api = new AdminApi(cluster.AdminPorts);
        using var client = await RespClient.ConnectAsync(cluster.StandalonePorts[0]);
        var work = new DiskWorkload(cluster, api, client, new Random(seed));
        await work.PrepareAsync();
        for (var step = 0; work.RejectedBursts < RejectedBurstsMin; step++)
        {
            Assert.True(step < StepsMax, $"the disks do not fill: {Describe()}");
            try
            {
                await work.StepAsync();
            }
            catch (IOException failure)
            {
                Assert.Fail($"step {step}: {failure.Message} with {Describe()}\n{cluster.Errors()}");
            }
        }
        work.CheckValues();

        var (full, time) = (Describe(), Stopwatch.StartNew());
        await Waiting.UntilAsync(work.TryDeleteAll, Patience, () => $"deletions still fail: {Describe()}");
        var deleting = time.Elapsed;
        await Waiting.UntilAsync(
            () => client.Pipeline(Enumerable.Range(0, 200).Select(key => $"SET after:{key} 1")).All(r => r == "+OK"),
            Patience, () => $"writes still fail: {Describe()}");

        output.WriteLine($"{full}; the deletions took {deleting.TotalSeconds:0.0} s, and writes worked "
            + $"{(time.Elapsed - deleting).TotalSeconds:0.0} s later");

        string Describe() => $"{string.Join(" and ", disks.Select(disk => disk.FreeBytes >> 20))} MiB free";
    }
}
