using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class InterleavedWriteTests
{
    private readonly CalmCluster _calm = new();
    private readonly ReplicaGroup _group;
    private readonly SimulatedNode _node;
    private readonly string _value;

    public InterleavedWriteTests()
    {
        (_group, _node) = (_calm.Leader!, _calm.NodeOf(_calm.Leader!));
        _value = new string('v', 10 * _node.Core!.Hosts.Of(_group.Id).Options.SlowEntryBytes);
    }

    [Fact]
    public void A_small_write_overtakes_a_large_one_and_both_survive_a_power_failure()
    {
        var large = BeginLargeWrite();
        Assert.Equal(":1", Ask("INCR {b}n"));
        Assert.Null(large[0]);
        Assert.False(_group.Checkpoints.TryBeginNow());
        RunUntil(() => large[0] is not null);

        foreach (var node in _calm.Cluster.Nodes)
        {
            node.Crash(losesPower: true, "power failure");
            node.Start();
        }

        Assert.Equal(($":{_value.Length}", ":2"), (Ask("STRLEN b"), Ask("INCR {b}n")));
    }

    [Fact]
    public void A_new_leader_discards_the_parts_and_keeps_the_writes_between_them()
    {
        BeginLargeWrite();
        Ask("INCR {b}n");

        _node.Crash(losesPower: false, "killed");

        Assert.Equal((":0", ":2"), (Ask("STRLEN b"), Ask("INCR {b}n")));
        AwaitCheckpoint();
    }

    [Fact]
    public void A_write_that_a_failed_leader_transfer_interrupts_takes_effect_once()
    {
        var follower = _calm.Cluster.Nodes.Select(node => node.Group(_group.Id))
            .First(replica => replica is { Raft.Role: RaftRole.Follower })!;
        _calm.Cluster.Network.Mute.Add((_calm.NodeOf(follower).Number, _group.Id));
        var large = BeginLargeWrite();

        _node.OnLoopOf(_group.Id, host => _group.Raft.TransferLeadership(follower.Raft.Self, host.NowMicros));

        RunUntil(() => _group.Raft.IsTransferring);
        RunUntil(() => large[0] is not null);
        Assert.Equal($":{_value.Length}", large[0]);
        AwaitCheckpoint();
    }

    [Fact]
    public void A_series_of_large_writes_does_not_prevent_checkpoints()
    {
        var last = BeginLargeWrite();
        var begun = _group.Raft.AppliedIndex;
        for (var i = 0; i < 5; i++)
            last = new ShardConnection(_node).Send($"SET b {_value}");

        RunUntil(() => _group.Checkpoints.Checkpointed > begun);

        Assert.Null(last[0]);
    }

    [Fact]
    public void The_remaining_parts_are_proposed_at_once_when_a_script_waits_for_them()
    {
        BeginLargeWrite();

        new ShardConnection(_node).Send("EVAL return(redis.call('INCR',KEYS[1])) 1 {b}n");

        RunUntil(() => _group.Raft.LastIndex.Value - _group.Raft.AppliedIndex.Value > 20);
    }

    private string[] BeginLargeWrite()
    {
        var replies = new ShardConnection(_node).Send($"APPEND b {_value}");
        RunUntil(() => _group.Applier.IsInterleaving);
        return replies;
    }

    private void AwaitCheckpoint()
    {
        var (checkpoints, applied) = (_calm.Leader!.Checkpoints, _calm.Leader.Raft.AppliedIndex);
        checkpoints.Want();
        RunUntil(() => checkpoints.Checkpointed >= applied);
    }

    private string Ask(string command)
    {
        _calm.WaitUntil(() => _calm.Leader is { } leader && _calm.NodeOf(leader).IsServing);
        var replies = new ShardConnection(_calm.NodeOf(_calm.Leader!)).Send(command);
        RunUntil(() => replies[0] is not null);
        return replies[0];
    }

    private void RunUntil(Func<bool> condition)
    {
        _calm.World.Events.RunUntil(_calm.World.NowMicros + 10_000_000, condition);
        Assert.True(condition());
    }
}
