using DotNext.IO;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using ShardStore.Node.Control.Consensus;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Tests.Corruption;

/// <summary>One of three voters, with a vote and a log whose last entries are not committed.</summary>
internal sealed class MetadataLogTrial(CorruptionTrial trial) : IOrderedState
{
    private const int Entries = 80;
    private const long Term = 7;

    private static readonly ClusterMemberId s_elected = ClusterMemberId.FromEndPoint(OrderMembers.EndPointOf(2));
    private static readonly ClusterMemberId s_rival = ClusterMemberId.FromEndPoint(OrderMembers.EndPointOf(3));

    private readonly int _committed = Entries - trial.Random.Next(10);
    private readonly byte[][] _commands =
        [.. Enumerable.Range(0, Entries).Select(_ => trial.NewBytes(trial.Random.Next(1, 400)))];

    public ulong Position => (ulong)_committed;

    public async Task RunAsync()
    {
        await OpenAsync(async (files, log) =>
        {
            await FillAsync(files, log);
            if (trial.IsRunning)
                trial.Corrupt();
            await CheckAsync(files, log);
        });
        if (!trial.IsRunning)
            trial.Corrupt();
        await OpenAsync(CheckAsync);
        // The repair itself must survive a restart.
        await OpenAsync(CheckAsync);
    }

    public Task ApplyAsync(ulong position, byte[] command, CancellationToken token)
    {
        Assert.InRange(position, 1UL, Position);
        Assert.True(command.SequenceEqual(_commands[position - 1]), $"a wrong command was applied at {position}");
        return Task.CompletedTask;
    }

    public Task SettleAsync(CancellationToken token) => Task.CompletedTask;

    public Task WaitForAsync(ulong position, CancellationToken token) => Task.CompletedTask;

    public void Request(ulong position) => Assert.InRange(position, 1UL, Position);

    private async Task OpenAsync(Func<OrderDirectory, OrderLog, Task> use)
    {
        using var files = new OrderDirectory(trial.Folder);
        files.RepairLog(_committed);
        trial.WasDetected |= files.Corruption is not null;
        await using var machine = new OrderMachine(files.Snapshots, this, files.Members);
        await machine.RestoreAsync();
        await using var log = new OrderLog(OrderLog.OptionsFor(trial.Folder), files, machine, AmpleSpace.Instance);
        await log.InitializeAsync();
        await use(files, log);
    }

    private async Task FillAsync(OrderDirectory files, OrderLog log)
    {
        await files.AddMirrorsAsync();
        var voters = Enumerable.Range(1, 3).Select(OrderMembers.EndPointOf)
            .Aggregate(await files.Members.LoadConfigurationAsync(), (others, node) => others.Add(node));
        await files.Members.SaveConfigurationAsync(voters, 0);
        await ((IPersistentState)log).UpdateTermAsync(Term, resetLastVote: true);
        await ((IPersistentState)log).UpdateVotedForAsync(s_elected);
        foreach (var command in _commands)
            await log.AppendAsync(new WholeEntry(command, Term, null, IsConfiguration: false));
        await log.FlushAsync();
        await log.CommitAsync(_committed);
        await log.WaitForApplyAsync(_committed);
    }

    private async Task CheckAsync(OrderDirectory files, OrderLog log)
    {
        IPersistentState state = log;
        Assert.Equal([1, 2, 3], files.Members.Voters.Select(OrderMembers.NodeOf).Order());
        Assert.Equal((0, Term, false), (files.Members.Version, state.Term, state.IsVotedFor(s_rival)));
        Assert.Equal(!files.IsRefetching, state.IsVotedFor(s_elected));
        if (files.IsRefetching)
            return;
        Assert.Equal(Entries, log.LastEntryIndex);
        using var entries = await log.ReadAsync(1, Entries);
        foreach (var entry in entries)
        {
            Assert.Equal(Term, entry.Term);
            Assert.True(entry.IsSnapshot || (await entry.ToByteArrayAsync()).SequenceEqual(_commands[entry.Index - 1]));
        }
    }
}
