using System.Text.Json;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Tests.Admin;
using ShardStore.Resp;
using ShardStore.Tests.Fakes;

namespace ShardStore.Node.Tests.Upgrade;

public sealed class FinalizationTests : IAsyncLifetime
{
    private const string Finalize = "/api/v1/upgrade/finalize";
    private readonly TestCluster _cluster = new();
    private readonly int[] _directoryLevels = new int[TestCluster.Nodes + 1];
    private readonly Dictionary<int, Func<ControlRequest, ControlReply?>> _exceptions = [];
    private AdminBench _bench = null!;

    public async ValueTask InitializeAsync()
    {
        foreach (var node in _cluster.State.Nodes.Values.ToArray())
            _cluster.Apply(new ReportNode(node with { Level = CommandLevel.Previous }));
        var source = _cluster.SourceOf(1);
        source.Answers = Answer;
        _bench = await AdminBench.StartAsync(source);
    }

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Fact]
    public async Task An_upgraded_cluster_keeps_its_level_until_it_is_finalized()
    {
        var before = await StatusAsync();
        Assert.Equal((false, "1.5.0", "1.5.0"), (before.IsFinalized, before.FormatRelease, before.RollbackRelease));
        Assert.Equal(
            Features.All.Where(each => each.Level == CommandLevel.Current).Select(each => each.Description),
            before.PendingFeatures);
        Assert.Contains("ctl upgrade finalize", await ReminderAsync());
        Assert.Equal(CommandLevel.Previous, _cluster.ViewOf(1).Map.Level);

        (await _bench.SendAsync(HttpMethod.Post, Finalize)).EnsureSuccessStatusCode().Dispose();

        var after = await StatusAsync();
        Assert.Equal((true, "1.6.0", null), (after.IsFinalized, after.FormatRelease, after.RollbackRelease));
        Assert.Empty(after.PendingFeatures);
        Assert.Null(await ReminderAsync());
        Assert.All(_directoryLevels[1..], level => Assert.Equal(CommandLevel.Current, level));
        Assert.Equal(CommandLevel.Current, MetaState.Load(_cluster.Store).ToShardMap().Level);
        var events = _cluster.State.Events.Count;
        (await _bench.SendAsync(HttpMethod.Post, Finalize)).EnsureSuccessStatusCode().Dispose();
        Assert.Equal(events, _cluster.State.Events.Count);
    }

    [Theory]
    [InlineData(true, "n3 is down")]
    [InlineData(false, "n3 runs release 1.5.0")]
    public async Task A_refused_finalization_changes_nothing(bool isDown, string reason)
    {
        var release = new NodeRelease("1.5.0", CommandLevel.Previous);
        _exceptions[3] = _ => new ControlReply { Id = 0, Ok = !isDown, Release = release, IsUnanswered = isDown };
        var problem = await _bench.RefusedAsync(HttpMethod.Post, Finalize);
        Assert.Equal(409, problem.Status);
        Assert.Contains(reason, problem.Detail);
        Assert.Equal((0, 0), (_directoryLevels.Max(), _cluster.State.FinalizedLevel));
        Assert.Equal("1.5.0", (await StatusAsync()).RollbackRelease);
    }

    [Fact]
    public async Task A_finalization_waits_for_the_connection_to_a_node_that_has_just_restarted()
    {
        var attempts = 0;
        _exceptions[3] = _ =>
            ++attempts > 2 ? null : ControlReply.Failure("unreachable") with { IsUnanswered = true };
        (await _bench.SendAsync(HttpMethod.Post, Finalize)).EnsureSuccessStatusCode().Dispose();
        Assert.True((await StatusAsync()).IsFinalized);
    }

    [Fact]
    public async Task An_interrupted_finalization_enables_nothing_reports_no_rollback_and_can_be_repeated()
    {
        _exceptions[3] = request =>
            request.Kind == ControlKind.PrepareFinalization ? ControlReply.Failure("the disk is full") : null;
        Assert.Contains("the disk is full", (await _bench.RefusedAsync(HttpMethod.Post, Finalize)).Detail);
        var status = await StatusAsync();
        Assert.Equal((false, "1.5.0", null), (status.IsFinalized, status.FormatRelease, status.RollbackRelease));
        _exceptions.Clear();
        (await _bench.SendAsync(HttpMethod.Post, Finalize)).EnsureSuccessStatusCode().Dispose();
        Assert.True((await StatusAsync()).IsFinalized);
    }

    [Fact]
    public async Task A_finalization_fails_until_every_node_has_confirmed_it()
    {
        _exceptions[3] = _ =>
        {
            _cluster.Pass(1, heard: [1, 2, 3, 4]);
            return new ControlReply { Id = 0, Ok = true, Release = NodeRelease.Own };
        };
        Assert.Contains("but n3 did not confirm", (await _bench.RefusedAsync(HttpMethod.Post, Finalize)).Detail);
        Assert.Contains("but n3 did not confirm", (await _bench.RefusedAsync(HttpMethod.Post, Finalize)).Detail);
        _exceptions.Clear();
        (await _bench.SendAsync(HttpMethod.Post, Finalize)).EnsureSuccessStatusCode().Dispose();
    }

    [Fact]
    public void A_member_that_joined_after_the_check_prevents_the_finalization()
    {
        _cluster.Apply(new AdmitNode(_cluster.State.Nodes[1] with { Name = "n5", Level = 0 }, "nonce"));
        Assert.False(_cluster.Apply(new FinalizeUpgrade(CommandLevel.Current, [1, 2, 3, 4])).Ok);
        Assert.Equal(0, _cluster.State.FinalizedLevel);
    }

    [Fact]
    public void The_finalized_level_survives_a_restarted_and_a_joining_node()
    {
        Assert.True(_cluster.Apply(new FinalizeUpgrade(CommandLevel.Current, [1, 2, 3, 4])).Ok);
        _cluster.Apply(new ReportNode(_cluster.State.Nodes[2] with { Level = CommandLevel.Previous }));
        _cluster.Apply(new AdmitNode(_cluster.State.Nodes[1] with { Name = "n5", Level = 0 }, "nonce"));
        Assert.Equal(
            (CommandLevel.Current, CommandLevel.Current), (_cluster.State.Level, _cluster.ViewOf(1).Map.Level));
    }

    [Fact]
    public void A_map_without_nodes_does_not_enable_new_formats()
    {
        var meta = new MetaStateMachine(new DictionaryStore(), 0);
        var command = new MetaEnvelope(1, new FoundCluster("cafe", 3, 4, 3));
        meta.Apply(1, JsonSerializer.SerializeToUtf8Bytes(command, MetaJson.Default.MetaEnvelope), null);
        Assert.Equal(CommandLevel.Previous, meta.Map.Level);
    }

    [Fact]
    public void A_client_command_of_the_new_level_names_the_way_to_enable_it()
    {
        var spec = new CommandSpec("future", 1, default, "") { Level = CommandLevel.Current };
        Assert.Equal(
            "ERR 'future' requires release 1.6.0; upgrade all nodes, and then run 'ctl upgrade finalize'",
            ShardTarget.Find(_cluster.ViewOf(1).Map, spec, default(ArgumentList), out _)?.ErrorText());
    }

    [Fact]
    public void A_metadata_command_of_the_new_level_is_not_proposed()
    {
        MetaResult? result = null;
        var meta = new MetaGroup(1, consensus: null!, new MetaStateMachine(_cluster.Store, 0), questions: null!);
        meta.Propose(new FutureCommand(), heard => result = heard);
        Assert.Contains("ctl upgrade finalize", result!.Error);
    }

    [Theory]
    [InlineData(CommandLevel.Previous, 5)]
    [InlineData(CommandLevel.Current, 6)]
    public void Only_a_finalized_node_sends_a_handshake_that_older_releases_reject(int level, byte version)
    {
        var bytes = new PeerGreeting(2, "n2", "cafe", "") { FinalizedLevel = level }.Encode();
        Assert.Equal(version, bytes[4]);
        Assert.Equal(bytes.Length - PeerGreeting.PrefixBytes, PeerGreeting.ReadPrefix(bytes));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public void The_handshake_of_an_older_release_is_rejected_with_the_way_to_upgrade(byte version)
    {
        var bytes = new PeerGreeting(2, "n2", "cafe", "").Encode();
        bytes[4] = version;
        var refusal = Assert.Throws<OutdatedPeerException>(() => PeerGreeting.ReadPrefix(bytes));
        Assert.Contains("Upgrade all nodes to 1.5.0", refusal.Message);
    }

    [Fact]
    public async Task A_node_of_an_earlier_release_cannot_join()
    {
        const string request = """
            {"name":"n5","host":"h","port":1,"peerHost":"h","peerPort":2,"adminPort":3,"zone":"z","capacityCores":1,
            "nonce":"n"}
            """;
        var problem = await _bench.RefusedAsync(HttpMethod.Post, "/api/v1/nodes", request);
        Assert.Contains("n5 runs an earlier release", problem.Detail);
        Assert.Equal(TestCluster.Nodes, _cluster.State.Nodes.Count);
    }

    [Fact]
    public void A_directory_that_a_later_release_has_finalized_is_refused()
    {
        DirectoryLevel.RequireSupported(CommandLevel.Current, "/data");
        var refusal = Assert.Throws<IOException>(
            () => DirectoryLevel.RequireSupported(CommandLevel.Current + 1, "/data"));
        Assert.Contains("start the newer release again", refusal.Message);
    }

    private ControlReply Answer(int node, ControlRequest request)
    {
        if (_exceptions.GetValueOrDefault(node)?.Invoke(request) is { } exceptional)
            return exceptional;
        if (request.Kind == ControlKind.PrepareFinalization)
            _directoryLevels[node] = (int)request.Index;
        var release = NodeRelease.Own with
        {
            DirectoryLevel = _directoryLevels[node],
            FinalizedLevel = _cluster.State.FinalizedLevel,
        };
        return new ControlReply { Id = 0, Ok = true, Release = release };
    }

    private Task<UpgradeView> StatusAsync() => _bench.GetAsync("/api/v1/upgrade", AdminJson.Default.UpgradeView);

    private async Task<string?> ReminderAsync() =>
        (await _bench.GetAsync("/api/v1/cluster", AdminJson.Default.ClusterView)).UpgradeReminder;

    private sealed record FutureCommand : MetaCommand
    {
        public override Feature RequiredFeature() => Features.Release16Check;
    }
}
