using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Archive.Objects;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Starts or changes the continuous backup, for a request or for the node's own settings.</summary>
internal static class BackupStart
{
    private const long RetryMsMin = 5_000;
    private const long RetryMsMax = 60_000;

    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns the settings to propose, after all reachable nodes have proven that they can use
    /// them.</summary>
    public static async Task<BackupSettings> PrepareAsync(
        IAdminSource source, ContinuousBackupRequest request, CancellationToken stop)
    {
        var reading = new ClusterReading(source, await source.ViewAsync(stop));
        var change = new BackupChange(request, reading.Backup?.Settings);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(s_probeTimeout);
        try
        {
            using var repository = Repository.Open(change.Location, change.KeyFile);
            if (KeyRotation.Find(reading.Backup?.Settings, change.Location, change.KeyFile) is { } rotation)
            {
                reading.Require(Features.Encryption, "Rotating the key of a backup");
                await rotation.PrepareAsync(limit.Token);
            }
            var settings = await change.ResolveAsync(repository, reading.UnixMs, limit.Token);
            var nodes = reading.View.Nodes.Select(node => node.Number).Where(reading.IsReachable);
            await source.Backup.PrepareAsync(repository, settings, nodes, limit.Token);
            return settings;
        }
        catch (RepositoryException failure)
        {
            throw AdminProblem.Refused(failure.Message);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw AdminProblem.Later($"{change.Location} did not respond within {s_probeTimeout.TotalSeconds:0} s");
        }
    }

    /// <summary>Returns once the backup runs as the node's settings ask, so an operator's later change stays in effect.
    /// It never confirms a harmful change.</summary>
    /// <param name="source">The node.</param>
    /// <param name="isCurrent">Whether the node's metadata is recent enough to show a running backup.</param>
    /// <param name="stop">The node stops.</param>
    public static async Task RunConfiguredAsync(IAdminSource source, Func<bool> isCurrent, CancellationToken stop)
    {
        if (source.Options.Backup is not { } wanted)
            return;
        var request = new ContinuousBackupRequest(wanted.Location, wanted.RetentionSeconds, wanted.KeyFile);
        // The nodes take turns, because a node tests only one repository at a time.
        var (pauseMs, dueMs) = (RetryMsMin, NowMs() + (2_000 * ((source.SelfNode - 1) % 8)));
        for (; !isCurrent() || !IsMet(wanted, source.BackupProgress?.Settings); await Task.Delay(s_poll, stop))
        {
            if (!isCurrent() || NowMs() < dueMs)
                continue;
            try
            {
                var command = new SetBackup(await PrepareAsync(source, request, stop));
                AdminContext.Check(await source.ProposeAsync(command, stop));
            }
            catch (Exception failure) when (failure is AdminProblem or TimeoutException)
            {
                source.Backup.StartFailure = failure.Message;
            }
            (dueMs, pauseMs) = (NowMs() + pauseMs + (100 * (source.SelfNode % 32)), Math.Min(2 * pauseMs, RetryMsMax));
        }
        (source.Backup.StartFailure, source.Backup.HasStartedAsConfigured) = (null, true);

        long NowMs() => source.Clock.MonotonicMicros / 1000;
    }

    /// <summary>Returns why the backup that the node's settings ask for does not run, or null.</summary>
    public static string? ProblemOf(IAdminSource source)
    {
        if (source.Options.Backup is not { } wanted || source.Roles?.ClosedBecause is not null)
            return null;
        var asked = $"the settings of {source.Options.Id} ask for a backup to {wanted.Location}";
        return source.Backup.StartFailure is { } failure ? $"{asked}, but they cannot be applied: {failure}"
            : source.Backup.HasStartedAsConfigured && source.BackupProgress is null
                ? $"{asked}, but it has been stopped; run `ctl backup start`, or remove the setting backup-to" : null;
    }

    private static bool IsMet(ContinuousBackupOptions wanted, BackupSettings? running) =>
        running?.Location == wanted.Location && (wanted.KeyFile ?? running.KeyFile) == running.KeyFile
        && (wanted.RetentionSeconds * 1000L ?? running.RetentionMs) == running.RetentionMs;
}
