using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;

namespace ShardStore.Node.Tests.Replication;

public sealed class ProposalTrackerTests
{
    [Fact]
    public void A_proposal_far_ahead_is_lost_as_soon_as_an_entry_of_a_later_term_is_applied()
    {
        var tracker = new ProposalTracker();
        var (old, current) = (new Proposal(), new Proposal());
        tracker.Add(new LogIndex(100), new Term(1), old, nowMicros: 0);

        Assert.Null(tracker.Take(new LogIndex(4), new Term(1)));
        Assert.Null(old.Outcome);
        Assert.Null(tracker.Take(new LogIndex(5), new Term(2)));
        Assert.Equal("lost", old.Outcome);

        tracker.Add(new LogIndex(7), new Term(3), current, nowMicros: 0);
        Assert.Null(tracker.Take(new LogIndex(6), new Term(2)));
        Assert.Same(current, tracker.Take(new LogIndex(7), new Term(3)));
        Assert.Null(current.Outcome);
    }

    [Fact]
    public void The_outcome_of_a_proposal_whose_index_is_reused_before_any_commit_is_unknown()
    {
        var tracker = new ProposalTracker();
        var old = new Proposal();
        tracker.Add(new LogIndex(7), new Term(1), old, nowMicros: 0);

        tracker.Add(new LogIndex(7), new Term(3), new Proposal(), nowMicros: 0);

        Assert.Equal("abandoned", old.Outcome);
    }

    private sealed class Proposal : IProposal
    {
        public string? Outcome { get; private set; }

        public void OnLost() => Outcome = "lost";

        public void OnAbandoned() => Outcome = "abandoned";
    }
}
