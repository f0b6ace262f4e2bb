namespace ShardStore.Raft.Tests;

/// <summary>A replica whose checkpoint is unreadable, so that it has its log but not its members.</summary>
public sealed class LostConfigurationTests
{
    /// <summary>With two voters, the leader could otherwise never finish the large entry that keeps it from taking a
    /// checkpoint for the repair.</summary>
    [Fact]
    public void It_acknowledges_entries_without_applying_them_and_takes_its_members_from_a_checkpoint()
    {
        var (self, leader) = (new ReplicaId(1), new ReplicaId(2));
        var start = new RaftStart { Self = self, Configuration = Configuration.Empty, IsConfigurationLost = true };
        var node = new RaftNode(new RaftOptions(), start, new MemoryLog(), seed: 1, nowMicros: 0);

        node.Step(SoloReplica.Append(2, 1, (0, 0), 1, 1) with { To = self, Commit = new LogIndex(2) }, nowMicros: 0);

        Ready ready = node.TakeReady();
        Message reply = Assert.Single(ready.SendAfterPersist.Concat(ready.SendNow));
        Assert.Equal((false, 2UL, 2), (reply.Reject, reply.Index.Value, ready.Entries.Count));
        Assert.Empty(ready.Committed);

        var members = new Configuration { Voters = [self, leader] };
        Assert.False(node.InstallSnapshot(new SnapshotPoint(new LogIndex(1), new Term(1), members), nowMicros: 0));
        Assert.Equal((members, 2UL), (node.Configuration, node.LastIndex.Value));
    }
}
