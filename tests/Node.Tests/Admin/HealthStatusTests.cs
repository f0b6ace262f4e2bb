using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Tests.Admin;

/// <summary>How the first of four nodes judges and reports partial failures.</summary>
public sealed class HealthStatusTests
{
    private readonly TestCluster _cluster = new();

    private long NowMs => _cluster.MonotonicMicros / 1000;

    private ClusterReading Reading => new(_cluster.SourceOf(1), _cluster.ViewOf(1));

    [Fact]
    public void A_node_that_responds_without_making_progress_is_down()
    {
        Report(4, new HealthReport(StallCause.Disk, 9_000));
        Assert.Empty(Alerts("nodeDown"));
        Report(4, new HealthReport(StallCause.Disk, 12_000));
        Assert.Equal("n4 has been unable to write to its disk for 12 s", Assert.Single(Alerts("nodeDown")));
        Assert.Equal("down", NodeViews.One(Reading, "n4").State);
    }

    [Fact]
    public void An_index_that_is_about_to_outgrow_the_memory_has_an_alert()
    {
        Report(2, default, indexShare: 0.8f);
        Assert.Empty(Alerts("indexMemory"));
        Report(3, default, indexShare: 1.5f);
        Assert.StartsWith("n3: the index of its keys needs 150", Assert.Single(Alerts("indexMemory")));
    }

    [Theory]
    [InlineData(365, 15, null)]
    [InlineData(365, 13, "expires")]
    [InlineData(1, 0.3, null)]
    [InlineData(1, 0.2, "expires")]
    [InlineData(365, -1, "expired")]
    public void A_certificate_has_an_alert_when_its_renewal_is_overdue(int lifetimeDays, double daysLeft, string? verb)
    {
        var end = DateTimeOffset.FromUnixTimeMilliseconds(Reading.UnixMs).AddDays(daysLeft);
        Report(2, default);
        Report(3, default, certificate: CertificateExpiry.Of(end.AddDays(-lifetimeDays), end));
        Assert.Equal(
            verb is null ? [] : [$"n3: its TLS certificate or a CA of it {verb} at {end:u}"],
            Alerts("certificateExpiry"));
    }

    [Fact]
    public void A_relayed_link_has_one_alert_and_degrades_the_cluster()
    {
        Report(2, new HealthReport { RelayedCount = 1, RelayedPeer = 3 });
        Report(3, new HealthReport { RelayedCount = 1, RelayedPeer = 2 });
        Assert.StartsWith("n2 has no direct connection to n3;", Assert.Single(Alerts("linkDown")));
        Assert.Equal("degraded", ClusterViews.Of(Reading, BalancingPolicy.Default, alerts: 0).State);
    }

    [Fact]
    public async Task A_node_with_stale_metadata_is_not_ready_and_admits_nobody()
    {
        var source = _cluster.SourceOf(1);
        await using var bench = await AdminBench.StartAsync(source);
        source.Users.SetStale(new HealthReport(StallCause.Metadata, 12_000).Problem);
        Assert.Equal(
            (503, "this node has been unable to apply the cluster metadata\n"),
            await bench.TextAsync("/readyz?scope=node"));
        Assert.Equal(503, (await bench.RefusedAsync(HttpMethod.Get, "/api/v1/cluster")).Status);
        source.Users.SetStale(null);
        Assert.Equal(200, (await bench.TextAsync("/readyz?scope=node")).Status);
    }

    [Fact]
    public void The_probation_begins_with_the_second_failure_doubles_and_is_forgotten()
    {
        Assert.Equal([0, 30, 60, 120, 240, 240], Enumerable.Range(0, 6).Select(_ => ProbationAfterHearing(1, 2, 3)));
        Assert.StartsWith("n4 has failed 6 times recently", Assert.Single(Alerts("nodeUnstable")));
        Pass(300, 1, 2, 3, 4);
        Assert.Equal(0, ProbationAfterHearing(1, 2, 3));
    }

    [Fact]
    public void A_node_that_keeps_being_cut_off_does_not_blame_the_others() =>
        Assert.Equal([0, 0, 0], Enumerable.Range(0, 3).Select(_ => ProbationAfterHearing(1)));

    [Fact]
    public void An_upgrade_can_be_finalized_without_an_initial_node_that_never_started()
    {
        _cluster.State.Nodes.Remove(4);
        Assert.False(_cluster.Apply(new FinalizeUpgrade(CommandLevel.Release14, [1, 2, 3])).Ok);
        Assert.True(_cluster.Apply(new FinalizeUpgrade(CommandLevel.Current, [1, 2, 3])).Ok);
        Assert.NotNull(_cluster.State.Events.Values.Last().Data);
        Assert.True(_cluster.Apply(new RegisterAbsentNodes("default")).Ok);
        Assert.Equal(CommandLevel.Current, _cluster.State.Level);
    }

    private long ProbationAfterHearing(params int[] heard)
    {
        Pass(10, 1, 2, 3, 4);
        Pass(7, heard);
        return (_cluster.Telemetry.Health.ProbationOf(4, NowMs)?.LeftMs ?? 0) / 1000;
    }

    private void Pass(int seconds, params int[] heard)
    {
        for (var second = 0; second < seconds; second++)
        {
            _cluster.MonotonicMicros += 1_000_000;
            Array.ForEach(heard, node => _cluster.Hear(node));
            _cluster.Telemetry.Health.Observe(_cluster.State.Nodes.Keys, NowMs);
        }
    }

    /// <summary>The report takes the way of a sample on the wire.</summary>
    private void Report(int node, HealthReport health, float indexShare = 0, CertificateExpiry certificate = default)
    {
        health = health with { ControllerPosition = 1UL << 40 };
        var sample = new NodeUtilization(node, 1) { ErrorsPerSecond = 0, Entry = default(EntryWork), Health = health };
        sample = sample with { UnservedShare = 0, Storage = new StorageUse { IndexShare = indexShare } };
        sample = sample with { Certificate = certificate };
        var bytes = new byte[UtilizationBlock.BlockBytesMax];
        var length = new UtilizationBlock(sample, 0, []).Encode(bytes);
        Assert.True(UtilizationBlock.TryDecode(bytes, out var block, out var consumed, out var error), error);
        Assert.Equal((sample, length), (block!.Node, consumed));
        _cluster.Telemetry.AcceptOwn(block.Node, [], NowMs);
    }

    private IEnumerable<string> Alerts(string kind) =>
        AlertRules.Of(Reading, round: null).Where(alert => alert.Kind == kind).Select(alert => alert.Text);
}
