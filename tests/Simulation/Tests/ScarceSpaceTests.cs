using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.Clients;
using ShardStore.Storage.Space;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class ScarceSpaceTests
{
    private const int MiB = 1 << 20;
    private const long ReserveBytes = 128 * MiB;

    [Fact]
    public void A_checkpoint_begins_before_its_data_would_reach_into_the_reserve()
    {
        var disk = new Disk { FreeBytes = ReserveBytes + (5 * MiB) };
        var calm = new CalmCluster(equip: cluster =>
        {
            foreach (var node in cluster.Nodes)
            {
                node.Space = disk;
                node.Configure = options =>
                    options with { CheckpointBytes = 64 * MiB, DiskReserveBytes = ReserveBytes };
            }
        });
        var leader = calm.Leader!;
        var host = calm.NodeOf(leader).Core!.Hosts.Of(leader.Id);
        // A hash marker may have any length.
        var marker = new byte[MiB / 4];
        marker[0] = (byte)ShardEntryKind.Marker;
        var last = leader.Raft.LastIndex;
        for (var entry = 0; entry < 8; entry++)
            leader.Propose(marker, new ClientBatch(host.Clock), out last);
        calm.WaitUntil(() => leader.Checkpoints.Applied >= last);

        // A checkpoint may need twice the 2 MiB that were written, which still fit above the reserve.
        calm.Run(2_000_000);
        Assert.True(leader.Checkpoints.PendingBytes >= 2 * MiB);

        disk.FreeBytes = ReserveBytes + (3 * MiB);
        calm.WaitUntil(() => leader.Checkpoints.Checkpointed >= last);
    }

    [Fact]
    public void A_backlog_of_changes_is_dropped_before_it_would_reach_into_the_reserve()
    {
        var disk = new Disk { FreeBytes = ReserveBytes + (1_000 * MiB) };
        var calm = new CalmCluster(equip: cluster =>
        {
            foreach (var node in cluster.Nodes)
                node.Space = disk;
        });
        var plan = new ChangePlan(calm.Cluster) { Definition = new("c") { Match = "large", HasValues = true } };
        plan.Start();
        calm.WaitUntil(() => plan.IsCapturing);
        plan.Stopping = true;
        var connection = new ClientConnection(calm.Cluster.Node(1), isStandalone: true);
        foreach (var key in Enumerable.Repeat("large", 25).Prepend("changes:c"))
        {
            connection.Send(["SET", key, new string('x', 60_000)], reply => Assert.False(reply!.Value.IsError));
            calm.WaitUntil(() => connection.IsIdle);
        }
        calm.Run(1_000_000);
        Assert.InRange(BacklogBytes(), MiB, 2 * MiB);

        disk.FreeBytes = ReserveBytes + (8 * MiB);

        calm.WaitUntil(() => BacklogBytes() == 0);

        long BacklogBytes() => calm.Cluster.Nodes
            .SelectMany(node => node.Core!.Hosts.All).SelectMany(host => host.Groups)
            .SelectMany(group => group.Shard?.Commands.Outboxes.All ?? []).Max(outbox => outbox.BytesAfter(0));
    }

    private sealed class Disk : IDiskSpace
    {
        public long FreeBytes { get; set; }
        public bool IsLow => FreeBytes < ReserveBytes;
        public long SpareBytes => Math.Max(0, FreeBytes - ReserveBytes);
        public long EntryBytesMax => long.MaxValue;
        public string Refusal => "full";
        public bool HasRoomFor(long bytes, DiskUse use) => FreeBytes >= bytes;

        public void Refresh()
        {
        }
    }
}
