using ShardStore.Node.Control.Consensus;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Ordering;

/// <summary>What the cluster relies on in DotNext's Raft, as this node sets it up.</summary>
[Trait("Category", Categories.Slow)]
public sealed class OrderGroupTests
{
    [Fact]
    public async Task All_voters_apply_the_same_commands_in_the_same_order_and_again_after_a_restart()
    {
        await using var trial = new OrderTrial(founders: 3);
        var leader = await trial.LeaderAsync();
        await Task.WhenAll(Enumerable.Range(0, 50).Select(number => leader.DecideAsync($"c{number}")));
        await EqualAsync(trial, 50);
        await trial.StopAsync(leader.Node);
        trial.Start(leader.Node);
        await EqualAsync(trial, 50);
    }

    [Fact]
    public async Task A_leader_that_is_cut_off_decides_nothing_and_follows_the_next_one_afterwards()
    {
        await using var trial = new OrderTrial(founders: 3);
        var old = await trial.LeaderAsync();
        await old.DecideAsync("before");
        trial.Cut(old.Node, isCut: true);
        var lost = old.DecideAsync("lost");
        var next = await trial.LeaderAsync(butNot: old.Node);
        await next.DecideAsync("after");
        await Assert.ThrowsAnyAsync<InvalidOperationException>(() => lost);
        Assert.False(old.Group.IsLeading);
        trial.Cut(old.Node, isCut: false);
        await EqualAsync(trial, 2);
        Safety.Equal(["before", "after"], old.Applied, "the commands that the old leader applied");
    }

    [Fact]
    public async Task A_leader_that_stays_connected_and_says_nothing_is_followed_by_another_one()
    {
        await using var trial = new OrderTrial(founders: 3);
        var old = await trial.LeaderAsync();
        await old.DecideAsync("before");
        trial.Silent = [old.Node];
        await (await trial.LeaderAsync(butNot: old.Node)).DecideAsync("after");
        trial.Silent = [];
        await EqualAsync(trial, 2);
    }

    [Fact]
    public async Task A_leader_that_falls_silent_in_the_middle_of_an_entry_is_followed_by_another_one()
    {
        await using var trial = new OrderTrial(founders: 3);
        var old = await trial.LeaderAsync();
        await old.DecideAsync("before");
        trial.SilentAfterBytes = 10_000;
        var lost = old.DecideAsync(new string('a', 700_000));
        await (await trial.LeaderAsync(butNot: old.Node)).DecideAsync("after");
        await Assert.ThrowsAnyAsync<InvalidOperationException>(() => lost);
        Assert.Equal([old.Node], trial.Silent);
    }

    [Fact]
    public async Task A_voter_is_replaced_and_the_new_one_has_everything_also_what_crosses_from_file_to_file()
    {
        // One node must remain the leader for most of the test.
        await using var trial = new OrderTrial(founders: 3, others: 1, electionMs: 1_000);
        var leader = await trial.LeaderAsync();
        // One after the other they cross from file to file.
        foreach (var letter in "abcdefghijkl")
            await leader.DecideAsync(new string(letter, 700_000));
        var gone = trial.Nodes.First(node => node != leader.Node && node != 4);
        await trial.StopAsync(gone);
        leader.Group.Remove(gone);
        await OrderTrial.UntilAsync(() => !leader.Group.Voters.Contains(gone), $"node {gone} still votes");
        await OrderTrial.UntilAsync(() => !leader.Group.IsChanging, "the removal does not end");
        await trial.AddVoterAsync(4);
        await (await trial.LeaderAsync()).DecideAsync("last");
        await EqualAsync(trial, 13);
    }

    [Fact]
    public async Task A_leader_that_steps_aside_is_followed_by_another_one()
    {
        await using var trial = new OrderTrial(founders: 3);
        var leader = await trial.LeaderAsync();
        leader.Group.StepAside();
        var next = await trial.LeaderAsync(butNot: leader.Node);
        await next.DecideAsync("after");
        await EqualAsync(trial, 1);
    }

    [Fact]
    public async Task Five_voters_do_not_acknowledge_what_only_two_have_while_a_third_receives_a_snapshot()
    {
        await using var trial = new OrderTrial(founders: 3, others: 2, electionMs: 1_000);
        await trial.AddVoterAsync(4);
        await trial.AddVoterAsync(5);
        var leader = await trial.LeaderAsync();
        var behind = trial[trial.Nodes.First(node => node != leader.Node)];
        behind.CanFetch = false;
        trial.Cut(behind.Node, isCut: true);
        await DecideUntilSnapshotAsync(trial);

        leader = await trial.LeaderAsync(butNot: behind.Node);
        trial.Silent = [.. trial.Nodes.Where(node => node != leader.Node && node != behind.Node).Take(2)];
        trial.Cut(behind.Node, isCut: false);
        var deciding = leader.DecideAsync("on two nodes");
        // The connections to the silent voters break now and then. Each replication round therefore ends after the
        // third voter has responded, but before the leader's followers start an election.
        var polls = 0;
        await OrderTrial.UntilAsync(
            () =>
            {
                foreach (var silent in ++polls % 10 == 0 ? trial.Silent : [])
                    trial.Cut(silent, isCut: false);
                return behind.FetchRequests >= 5;
            },
            "no snapshot was sent");
        Safety.Check(
            !deciding.IsCompletedSuccessfully && !trial.Nodes.Any(node => trial[node].Applied.Contains("on two nodes")),
            "an entry that two of five voters had was committed");

        behind.CanFetch = true;
        await trial.DecideAsync("on three nodes");
        await OrderTrial.UntilAsync(() => behind.Applied.Contains("on three nodes"), "the third node did not catch up");
    }

    [Fact]
    public async Task Five_voters_elect_a_leader_while_the_old_one_and_another_voter_are_silent()
    {
        await using var trial = new OrderTrial(founders: 3, others: 2);
        await trial.AddVoterAsync(4);
        await trial.AddVoterAsync(5);
        var old = await trial.LeaderAsync();
        await old.DecideAsync("before");
        trial.Silent = [old.Node, trial.Nodes.First(node => node != old.Node)];
        await (await trial.LeaderAsync(butNot: old.Node)).DecideAsync("after");
        trial.Silent = [];
        await EqualAsync(trial, 2);
    }

    [Fact]
    public async Task A_new_voter_that_missed_the_commit_of_its_addition_still_votes()
    {
        await using var trial = new OrderTrial(founders: 1, others: 1);
        var leader = await trial.LeaderAsync();
        await leader.DecideAsync("before");
        // The leader commits the addition alone, so the new voter hears nothing from the moment it has a vote.
        trial.IsDropped = () => leader.Group.Voters.Count == 2;
        await OrderTrial.UntilAsync(
            () =>
            {
                leader.Group.Add(2);
                return leader.Group.Voters.Count == 2;
            },
            "node 2 has no vote");
        await trial.StopAsync(1);
        Assert.False(trial[2].Group.IsVoter);
        trial.IsDropped = () => false;
        trial.Start(1);
        await trial.DecideAsync("after");
        await EqualAsync(trial, 2);
    }

    [Theory]
    [InlineData(0, 125)]
    [InlineData(1, 125)]
    [InlineData(2, 250)]
    [InlineData(4, 500)]
    [InlineData(1_000, 750)]
    public void A_candidate_waits_longer_for_slow_voters_after_each_failed_election(int giveUps, int patienceMs) =>
        Assert.Equal(patienceMs, OrderElections.PatienceMs(electionMs: 1_000, giveUps));

    [Fact]
    public void A_library_without_the_private_timeout_is_rejected()
    {
        var failure = Assert.Throws<FileLoadException>(() => OrderElections.CheckLibrary(typeof(Version)));
        Assert.Contains("DotNext.Net.Cluster, in which the integer field Version.electionTimeout", failure.Message);
    }

    private static async Task DecideUntilSnapshotAsync(OrderTrial trial)
    {
        for (var batch = 0; batch < 21; batch++)
            await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => trial.DecideAsync("filler")));
    }

    private static async Task EqualAsync(OrderTrial trial, int commands)
    {
        foreach (var node in trial.Nodes)
        {
            await OrderTrial.UntilAsync(
                () => trial[node].Applied.Count >= commands, $"node {node} has {trial[node].Applied.Count}");
        }
        var first = trial[trial.Nodes.First()].Applied;
        Safety.Equal(commands, first.Count, "the number of applied commands");
        Assert.All(trial.Nodes, node => Safety.Equal(first, trial[node].Applied, $"the log of node {node}"));
    }
}
