using System.Diagnostics;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Backup;

namespace ShardStore.Cli.Backup;

/// <summary>Makes the leaders take snapshots of all shards as of one instant, and keep them until this is disposed.
/// </summary>
internal sealed class ClusterCut(LeaderMap map) : IAsyncDisposable
{
    private static readonly TimeSpan StageTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan RenewalPeriod = TimeSpan.FromSeconds(5);

    private readonly (string Name, AdminClient Client)[] _nodes =
    [
        .. map.Shards.Select(shard => map.LeaderOf(shard.Id)).OfType<(string Node, Uri Admin)>().Distinct()
            .Select(leader => (leader.Node, new AdminClient(leader.Admin))),
    ];

    private readonly CancellationTokenSource _disposed = new();
    private Task _renewals = Task.CompletedTask;

    public long Id { get; } = Random.Shared.NextInt64(1, long.MaxValue);

    /// <summary>How long writes had to wait at most, even if the cut has failed.</summary>
    public TimeSpan Paused { get; private set; }

    /// <summary>Returns the node that has each shard's snapshot.</summary>
    public async Task<Dictionary<int, (string Node, Uri Admin)>> TakeAsync(CancellationToken stop)
    {
        await CompleteAsync(CutStage.Prepare, stop);
        var held = (await CompleteAsync(CutStage.Hold, stop))
            .SelectMany((view, i) => view.Shards.Select(shard => (Shard: shard, Node: _nodes[i]))).ToArray();
        var counts = held.CountBy(each => each.Shard).ToDictionary();
        if (map.Shards.FirstOrDefault(shard => counts.GetValueOrDefault(shard.Id) != 1) is { } missing)
            throw new AdminProblemException($"shard {missing.Id} has no leader, or is being split or merged");
        var started = Stopwatch.GetTimestamp();
        try
        {
            await CompleteAsync(CutStage.Pause, stop);
        }
        finally
        {
            Paused = Stopwatch.GetElapsedTime(started);
        }
        await CompleteAsync(CutStage.Resume, stop);
        _renewals = RenewAsync();
        return held.ToDictionary(each => each.Shard, each => (each.Node.Name, each.Node.Client.Root));
    }

    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync();
        await _renewals.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var patience = new CancellationTokenSource(RenewalPeriod);
        await TryAskAsync(CutStage.Release, patience.Token);
        Array.ForEach(_nodes, node => node.Client.Dispose());
        _disposed.Dispose();
    }

    private async Task<CutView[]> CompleteAsync(CutStage stage, CancellationToken stop)
    {
        for (var started = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(started) < StageTimeout;)
        {
            var views = await AskAsync(stage, stop);
            if (Array.TrueForAll(views, view => view.IsComplete))
                return views;
        }
        throw new BackupException(
            $"the checkpoints were not durable within {StageTimeout.TotalMinutes:0} minutes; is a disk full or slow?");
    }

    private async Task RenewAsync()
    {
        using var timer = new PeriodicTimer(RenewalPeriod);
        while (await timer.WaitForNextTickAsync(_disposed.Token))
            await TryAskAsync(CutStage.Resume, _disposed.Token);
    }

    /// <summary>A node that cannot be reached releases the cut by itself, and a download from it then fails.</summary>
    private async Task TryAskAsync(CutStage stage, CancellationToken stop) =>
        await ((Task)AskAsync(stage, stop)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private Task<CutView[]> AskAsync(CutStage stage, CancellationToken stop) => Task.WhenAll(_nodes.Select(
        async node => node.Client.Parse(
            await node.Client.PostAsync($"cuts/{Id}?stage={stage}".ToLowerInvariant(), stop),
            AdminJson.Default.CutView)));
}
