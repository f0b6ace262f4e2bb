using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Admin;
using ShardStore.Node.Tests.Server;

namespace ShardStore.Node.Tests.Hosting;

public sealed class ContainerWatchTests
{
    private readonly NodeOptions _options = TestCluster.OptionsOf("n1");
    private readonly RecordingLogger _log = new();
    private readonly List<double> _capacities = [];
    private int _memoryChanges;

    [Fact]
    public void A_configured_capacity_follows_a_lower_quota_and_returns()
    {
        Resize(_options with { CapacityCores = 2 }, Quotas(null, 4, 1.999, 1, 1, 0.5, null));
        Assert.Equal([1, 0.5, 2], _capacities);
    }

    [Fact]
    public void The_default_capacity_rises_as_far_as_the_event_loops_can_use_it()
    {
        Resize(_options with { CapacityCores = 1.25, CapacityCoresMax = 2 }, Quotas(1.25, 1.5, 4, 4));
        Assert.Equal([1.5, 2], _capacities);
        Assert.Single(_log.Lines, line => line.EndsWith("restart it to use more", StringComparison.Ordinal));
    }

    [Fact]
    public void A_new_memory_limit_is_noticed_once()
    {
        Resize(_options, [new(null, 4L << 30), new(null, 2L << 30), new(null, 2L << 30)]);
        Assert.Equal(1, _memoryChanges);
        Assert.Contains("memory limit has changed", Assert.Single(_log.Lines));
    }

    private static IEnumerable<CgroupLimits> Quotas(params double?[] cores) =>
        cores.Select(quota => new CgroupLimits(quota, MemoryBytes: null));

    private void Resize(NodeOptions options, IEnumerable<CgroupLimits> limits)
    {
        var left = new Queue<CgroupLimits>(limits);
        var watch = new ContainerWatch(options, left.Dequeue, _capacities.Add, () => _memoryChanges++, _log);
        while (left.Count > 0)
            watch.NoteSecond();
    }
}
