using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class IdleCheckpointTests
{
    private readonly CalmCluster _calm = new();

    [Fact]
    public void An_idle_shard_is_checkpointed_and_its_log_is_cut_to_a_short_tail()
    {
        var leader = _calm.Leader!;
        var host = _calm.NodeOf(leader).Core!.Hosts.Of(leader.Id);
        // A hash marker may have any length. These are fewer entries and bytes than a busy shard needs.
        var marker = new byte[3000];
        marker[0] = (byte)ShardEntryKind.Marker;
        var last = leader.Raft.LastIndex;
        for (var entry = 0; entry < 4; entry++)
            leader.Propose(marker, new ClientBatch(host.Clock), out last);

        _calm.WaitUntil(() => leader.Checkpoints.Checkpointed >= last);
        _calm.WaitUntil(() => host.Log.FirstPosition(leader.Id) >= last.Value);
    }
}
