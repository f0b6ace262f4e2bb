using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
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

    private sealed class Disk : IDiskSpace
    {
        public long FreeBytes { get; set; }
        public bool IsLow => FreeBytes < ReserveBytes;
        public long EntryBytesMax => long.MaxValue;
        public string Refusal => "full";
        public bool HasRoomFor(long bytes) => FreeBytes >= bytes;

        public void Refresh()
        {
        }
    }
}
