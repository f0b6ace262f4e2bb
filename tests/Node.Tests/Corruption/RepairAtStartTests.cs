using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Tests.Ordering;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Corruption;

/// <summary>A node that starts with corrupt files, beside two intact ones.</summary>
public sealed class RepairAtStartTests
{
    private const int Victim = 3;
    private const string Marker = "marker";

    [Fact]
    public Task A_page_a_manifest_and_an_entry_of_the_metadata_log_are_repaired() =>
        RepairAsync(ControlPlaneKind.DotNext, repairs: 3, directory =>
        {
            FlipInStore(directory, group: 1, "log.*");
            FlipInStore(directory, group: 2, "manifest-*");
            var entries = Path.Combine(directory, "order", "log", "data", "0");
            FileDamage.FlipBit(entries, File.ReadAllBytes(entries).AsSpan().IndexOf("marker"u8));
        });

    [LongTheory]
    [InlineData(ControlPlaneKind.DotNext, "log.*")]
    [InlineData(ControlPlaneKind.Builtin, "manifest-*")]
    public Task The_store_of_the_metadata_is_repaired(ControlPlaneKind kind, string file) =>
        RepairAsync(kind, repairs: 1, directory => FlipInStore(directory, group: 0, file));

    [Fact]
    public async Task A_voter_that_has_lost_an_acknowledged_entry_elects_nobody_until_it_has_it_again()
    {
        await using var trial = new OrderTrial(founders: 3);
        await trial.DecideAsync("first");
        var behind = ((await trial.LeaderAsync()).Node % 3) + 1;
        var (victim, intact) = ((behind % 3) + 1, ((behind + 1) % 3) + 1);
        await trial.StopAsync(behind);
        for (var number = 0; number < 100; number++)
            await trial.DecideAsync("acknowledged");
        await trial.StopAsync(victim);
        await trial.StopAsync(intact);
        FileDamage.FlipBit(Path.Combine(trial.DirectoryOf(victim), "log", "data", "0"), "first".Length);

        trial.Start(victim);
        trial.Start(behind);
        // Several election timeouts, in which the two would elect a leader without the entry.
        await Waiting.LastAsync(TimeSpan.FromSeconds(2));
        Safety.Check(trial.Nodes.All(node => trial[node].Group.Leader == 0), "a leader lacks an acknowledged entry");

        trial.Start(intact);
        await OrderTrial.UntilAsync(() => trial[victim].Group.Files is { IsRefetching: false }, "no repair");
        await trial.StopAsync(intact);
        await trial.DecideAsync("last");
        await OrderTrial.UntilAsync(() => trial[victim].Applied.Contains("last"), "the last command was not applied");
        Safety.Check(trial[victim].Applied.Count(each => each == "acknowledged") >= 100, "an entry was lost");
    }

    private static async Task RepairAsync(ControlPlaneKind kind, int repairs, Action<string> corrupt)
    {
        await using var nodes = await OrderedNodes.StartAsync(founders: 3, others: 0, kind);
        await nodes.ChangeAsync(3, number => new RecordEvent(Marker, $"{number}"));
        await nodes.WaitAppliedAsync();
        await UntilAllAsync(nodes[Victim], group =>
        {
            group.Checkpoints.Want();
            return group.Checkpoints.Checkpointed.Value > 0;
        });
        var directory = nodes[Victim].Options.Dir;
        await nodes.StopAsync(Victim);
        corrupt(directory);

        await nodes.StartAsync(Victim);

        await Waiting.UntilAsync(
            async () => await CountEventsAsync(nodes[Victim], "repair") == repairs,
            TimeSpan.FromSeconds(60), () => $"not everything was repaired{nodes.Failures}");
        Assert.Equal(repairs, await CountEventsAsync(nodes[Victim], "damage"));
        Safety.Equal(3, await CountEventsAsync(nodes[Victim], Marker), "the events from before the corruption");
        await UntilAllAsync(nodes[Victim], group => !group.IsBroken && !group.Raft.Configuration.Voters.IsEmpty);
        Assert.Empty(nodes.Failures);
    }

    private static Task<int> CountEventsAsync(NodeRuntime node, string kind) => OrderedNodes.ReadAsync(
        node, meta => meta.State.Events.Values.Where(each => each.Kind == kind)
            .DistinctBy(each => (each.Text, each.Data)).Count());

    private static Task UntilAllAsync(NodeRuntime node, Func<ReplicaGroup, bool> holds) => Waiting.UntilAsync(
        async () => (await Task.WhenAll(
            node.Core.Hosts.All.Select(host => host.AskAsync(() => host.Groups.Count(holds))))).Sum() == 3,
        TimeSpan.FromSeconds(60), () => "the metadata and the two shards did not reach the expected state");

    private static void FlipInStore(string directory, int group, string file)
    {
        var store = Directory.GetDirectories(Path.Combine(directory, "shards"), $"g{group:d5}-*").Single();
        FileDamage.FlipBit(Directory.GetFiles(store, file, SearchOption.AllDirectories).Max()!, 80);
    }
}
