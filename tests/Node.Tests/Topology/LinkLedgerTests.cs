using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Tests.Topology;

public sealed class LinkLedgerTests
{
    private static readonly HashSet<string> s_zones = ["a", "b"];
    private readonly LinkLedger _ledger = new();

    [Fact]
    public void The_best_measurement_counts_and_the_traffic_adds_up()
    {
        _ledger.Add(1, [new("a", "b", 90_000, 0, new(Replication: 10))], 0);
        _ledger.Add(2, [new("a", "b", 80_000, 500, new(Replication: 5, Copies: 7))], 0);
        _ledger.Add(3, [new("a", "b", 0, 400, default)], 0);
        MeasuredLink[] previous = [new("a", "b", 1_000, 900, new(Other: 3))];
        Assert.Equal(
            new MeasuredLink("a", "b", 80_000, 500, new(Replication: 15, Copies: 7)),
            Assert.Single(_ledger.Reduce(previous, s_zones, 0)));
    }

    [Fact]
    public void A_silent_zone_stays_distant_for_as_long_as_it_has_members()
    {
        _ledger.Add(1, [new("a", "b", 80_000, 500, new(Forwarding: 10))], 0);
        var links = _ledger.Reduce(_ledger.Reduce([], s_zones, 0), s_zones, 3 * LinkExchange.PeriodMicros);
        Assert.Equal(new MeasuredLink("a", "b", 80_000, 500, default), Assert.Single(links));
        Assert.Empty(_ledger.Reduce(links, new HashSet<string> { "a" }, 4 * LinkExchange.PeriodMicros));
    }
}
