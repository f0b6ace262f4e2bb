using System.Security.Cryptography;
using ShardStore.Client;

namespace ShardStore.Cli.Import;

/// <summary>Imports a running Redis server, or all masters of a Redis Cluster.</summary>
internal sealed class LiveImport(ImportRun run, IEnumerable<SourceServer> servers) : IAsyncDisposable
{
    private const string ResumeAdvice = "resume an import of the same source with its --state directory";

    private static readonly TimeSpan s_reportPeriod = TimeSpan.FromSeconds(2);

    private readonly SourceFollower[] _sources = [.. servers.Select(server => new SourceFollower(run, server))];

    public async Task RunAsync(CancellationToken stop)
    {
        var isResumed = _sources.All(source => run.State.Find(source.Server.Name) is not null);
        // Keys are deleted only if this import is known to have written them.
        var startsOver = run.Options.Restart && run.State.HasSources;
        var mustBeEmpty = !isResumed && !startsOver;
        if (mustBeEmpty && !run.Options.DryRun)
            await run.RequireEmptyAsync(ResumeAdvice, stop);
        await TogetherAsync((source, token) => SourceScripts.CheckAsync(source.Server, token), stop);
        run.Progress.Begin("receiving", totalBytes: 0);
        await TogetherAsync((source, token) => source.ConnectAsync(token), stop);
        RdbFile[] snapshots = [.. _sources.Select(source => source.Snapshot).OfType<RdbFile>()];
        if (snapshots.Length > 0)
            await run.CheckAsync(snapshots, stop);
        if (run.Options.DryRun)
        {
            var (database, scans) = (run.Options.Database ?? 0, run.Options.Verify);
            await TogetherAsync((source, token) => source.Server.ProbeAsync(database, scans, token), stop);
            if (mustBeEmpty)
                await run.RequireEmptyAsync(ResumeAdvice, stop);
            return;
        }
        if (startsOver)
            await DeleteAllAsync(stop);
        if (snapshots.Length > 0)
            await run.PrepareAsync(snapshots, stop);
        await Task.WhenAll(_sources.Select(source => source.SaveAsync()));
        foreach (var source in _sources)
            await source.CopyAsync(stop);
        await FollowAsync(stop);
        if (!run.Options.Verify)
            return;
        foreach (var source in _sources)
        {
            foreach (var database in (await run.FindUsedAsync(stop)).Union(await source.Server.FindUsedAsync(stop)))
            {
                if (await run.ImportsAsync(database, stop))
                    await CompareAsync(source.Server, database, stop);
            }
            await run.CompareAsync(await source.Server.FetchLibrariesAsync(stop), stop);
        }
        run.ReportComparison();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var source in _sources)
            await source.DisposeAsync();
    }

    /// <summary>If this is interrupted, the old positions must not be resumed.</summary>
    private async Task DeleteAllAsync(CancellationToken stop)
    {
        await Task.WhenAll(_sources.Select(source => run.State.SaveAsync(source.Server.Name, new SourcePosition())));
        await run.DeleteAsync(slots: _ => true, stop);
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        var following = TogetherAsync((source, token) => source.FollowAsync(token), stop);
        using var timer = new PeriodicTimer(s_reportPeriod);
        var shown = "";
        do
        {
            if (Status() is var status && status != shown)
                run.Progress.Say("following: " + (shown = status));
        }
        while (await Task.WhenAny(following, timer.WaitForNextTickAsync(CancellationToken.None).AsTask()) != following);
        if (!(following.IsCanceled && run.Options.Follow))
            await following;
        run.Progress.Say((run.Options.Follow ? "stopped: " : "caught up: ") + Status());
    }

    private string Status() => $"{_sources.Sum(source => source.CommandCount)} commands read, "
        + $"lag {Quantity.Bytes(_sources.Sum(source => source.LagBytes))}";

    /// <summary>Compares the source's keys, and then the cluster's keys that were not among them.</summary>
    private async Task CompareAsync(SourceServer server, ulong database, CancellationToken stop)
    {
        run.Progress.Begin($"verifying {server.Address}", totalBytes: 0);
        HashSet<UInt128> seen = [];
        await foreach (var page in server.ScanAsync(database, stop))
            await ComparePageAsync(page);
        await foreach (var page in (await run.TargetOfAsync(database, stop)).ScanAsync(server.Holds, stop))
            await ComparePageAsync(page);

        async Task ComparePageAsync(KvBytes[] page)
        {
            var keys = Array.FindAll(page, key => seen.Add(BitConverter.ToUInt128(SHA256.HashData(key.Span))));
            var records = (await server.FetchAsync(database, keys, stop)).Select(fetched => fetched.Record).ToList();
            await run.CompareAsync(records, server, stop);
            run.Progress.Add(records.Sum(record => (long)record.Value.Length));
        }
    }

    /// <summary>The first failure stops the others.</summary>
    private Task TogetherAsync(Func<SourceFollower, CancellationToken, Task> work, CancellationToken stop) =>
        ImportTarget.ForEachAsync(_sources, async (source, token) => await work(source, token), stop);
}
