using System.Text;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using ShardStore.Storage;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>Moments of splits and merges that are too short to meet on real nodes.</summary>
public sealed class ReshardTests
{
    private const int Child = 3;
    private readonly CalmCluster _calm = new();

    [Fact]
    public void A_flush_between_the_seals_of_a_merge_is_left_to_the_child_and_does_not_restart_the_copy()
    {
        var node = _calm.NodeOf(_calm.Leader!);
        node.OnLoop(core => core.Meta.Propose(new StartReshard(ReshardKind.Merge, [1, 2], [], ""), _ => { }));
        _calm.World.Events.RunUntil(_calm.World.NowMicros + 20_000_000, () => IsReady(1) && IsReady(2));
        Assert.True(IsReady(1) && IsReady(2));
        var owner = new Owner();
        var flush = new ClientRequest(owner);
        flush.Prepare(protocol: 2);
        flush.Arguments.Add("flushall"u8);
        flush.Spec = ShardCommands.Table.Find("flushall"u8)!;
        (flush.ShardId, flush.Slot, flush.IsWrite, flush.Level) = (2, -1, true, CommandLevel.Current);

        node.Group(1)!.Sealer.Seal(node.Core!.Meta.State.Reshards.Active!.Children);
        node.OnLoop(core => new RequestSource(core.Router, loop: 0).Submit(flush));

        _calm.WaitUntil(() => owner.IsCompleted);
        flush.WriteOutcome();
        Assert.StartsWith($"-REPLACED {Child}:", Encoding.ASCII.GetString(flush.Reply.Written));

        bool IsReady(ulong parent) => node.Group(parent) is { IsReadyLeader: true, Applier.IsBusy: false }
            && node.Group(Child)?.CopyIn is { IsCaughtUp: true };
    }

    [Fact]
    public void Pipelined_pushes_keep_their_order_when_a_split_separates_their_keys()
    {
        var (network, node) = (_calm.Cluster.Network, _calm.Cluster.Node(1));
        int[] replicas = [1, 2, 3];
        var producer = new ClientConnection(_calm.Cluster.Node(4), isStandalone: true);
        var replies = new List<string?>();
        Array.ForEach(replicas, replica => network.Block(4, replica));
        producer.Send(["RPUSH", "b", "first"], reply => replies.Add(reply?.Text));
        producer.Send(["RPUSH", "c", "second"], reply => replies.Add(reply?.Text));
        node.OnLoop(core => core.Meta.Propose(new StartReshard(ReshardKind.Split, [1], [4096], ""), _ => { }));
        _calm.WaitUntil(() => node.ShardOf("b") == Child && node.Group(1) is null);

        network.Mute.UnionWith(replicas.Select(replica => (replica, (ulong)Child)));
        Array.ForEach(replicas, replica => network.Unblock(4, replica));
        _calm.Run(4_000_000);

        string? length = null;
        new ClientConnection(node, isStandalone: true).Send(["LLEN", "c"], reply => length = reply?.Text);
        _calm.WaitUntil(() => length is not null);
        Assert.Equal("0", length);
        network.Mute.Clear();
        _calm.WaitUntil(() => producer.IsIdle);
        Assert.Equal(["1", "1"], replies);
    }

    [Fact]
    public void A_split_on_saturated_nodes_finishes_and_gives_every_key_to_its_child()
    {
        var node = _calm.NodeOf(_calm.Leader!);
        var client = new ClientConnection(node, isStandalone: true);
        for (var key = 0; key < 200; key++)
            client.Send(["SET", $"k{key}", "v"], reply => Assert.Equal("OK", reply?.Text));
        _calm.WaitUntil(() => client.IsIdle && _calm.IsAtRest);
        var keys = node.Group(1)!.Machine.Store.KeyCount;
        foreach (var host in _calm.Cluster.Nodes.SelectMany(each => each.Core!.Hosts.All))
            ((SimulatedBackground)host.Background).IsSaturated = true;

        node.OnLoop(core => core.Meta.Propose(new StartReshard(ReshardKind.Split, [1], [2000, 4000], ""), _ => { }));

        _calm.WaitUntil(() => node.Group(1) is null);
        long[] copied = [.. Enumerable.Range(Child, 3).Select(id => node.Group((ulong)id)!.Machine.Store.KeyCount)];
        Assert.Equal(keys, copied.Sum());
        Assert.DoesNotContain(0, copied);
    }

    [Fact]
    public void The_scrubber_releases_the_files_of_a_shard_that_has_been_merged()
    {
        var (node, scrub) = (_calm.NodeOf(_calm.Leader!), new EndlessScrub());
        node.Stores!.ScrubOf = store => store == node.Group(1)?.Machine.Store ? scrub : null;
        _calm.WaitUntil(() => scrub.Reads > 1);
        Assert.False(scrub.IsDisposed);

        node.OnLoop(core => core.Meta.Propose(new StartReshard(ReshardKind.Merge, [1, 2], [], ""), _ => { }));

        _calm.WaitUntil(() => scrub.IsDisposed);
        Assert.Null(node.Group(1));
    }

    [Theory]
    [InlineData(ClusterShape.ClusterId, true)]
    [InlineData("another", false)]
    public void After_a_restart_only_the_node_that_bootstrapped_the_cluster_enables_splits(string id, bool isEnabled)
    {
        var node = _calm.Cluster.Node(1);
        node.OnLoop(core => core.Hosts.First.Ticked += new ClusterBootstrap(
            core.Hosts.First, core.Meta, core.Questions, ClusterShape.RecordOf(1), new FoundCluster(id, 4, 2, 3))
        {
            SplitsByDefault = true,
        }.Tick);

        _calm.Run(2_000_000);

        Assert.Equal(isEnabled, node.Core!.Meta.State.Cluster!.SplitsByDefault);
    }

    /// <summary>Stands for a shard that takes longer to read than to merge.</summary>
    private sealed class EndlessScrub : IScrub
    {
        public int Reads { get; private set; }
        public bool IsDisposed { get; private set; }

        public int Read(int bytesMax)
        {
            Reads++;
            return bytesMax;
        }

        public void Dispose() => IsDisposed = true;
    }

    private sealed class Owner : IRequestOwner
    {
        public bool IsGone => false;

        public ReplyBudget? ReplyBudget => null;

        public bool IsCompleted { get; private set; }

        public void OnCompleted(ClientRequest request, int replyBytes) => IsCompleted = true;
    }
}
