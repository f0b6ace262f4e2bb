using System.Diagnostics;
using ShardStore.Cli.Ctl;
using ShardStore.Cli.Settings;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Backup.Continuous;

/// <summary>Lets the nodes of an empty cluster load their shards from a repository themselves, in parallel. If they
/// cannot, the cluster stays empty, and the keys can be sent to it instead.</summary>
/// <param name="options">Those of the restore.</param>
/// <param name="id">Identifies this restore in the cluster.</param>
/// <param name="progress">Receives the reason if the nodes cannot do it.</param>
internal sealed class NodeRestore(RestoreOptions options, string id, WorkProgress progress)
{
    private static readonly TimeSpan s_cancelTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Only a whole backup can replace the shards of a cluster.</summary>
    public static bool Suits(RestoreOptions options) =>
        options is { Match: null, Exclusions: null, Merge: false, IsDryRun: false, Verify: false };

    /// <summary>Returns null if the nodes have not restored the backup.</summary>
    public async Task<RestoredView?> RunAsync(IRestoreSource source, CancellationToken stop)
    {
        var request = new RestoreRequest(
            id, ContinuousBackupSettings.LocationOf(options.From.Path), source.ClusterId,
            source.Time.ToUnixTimeMilliseconds(), options.From.KeyFile is { } key ? Path.GetFullPath(key) : null);
        var (restored, refusal) = await FollowAsync(
            (client, token) => client.PostAsync("restores", request, AdminJson.Default.RestoreRequest, token), stop);
        if (restored is null)
            progress.Say($"the nodes cannot load the backup themselves, so this program sends the keys: {refusal}");
        return restored;
    }

    /// <summary>The same for a restore that an earlier process has started.</summary>
    public async Task<RestoredView?> ResumeAsync(CancellationToken stop) =>
        (await FollowAsync(StandbyPolling.GetAsync, stop)).Restored;

    private async Task<(RestoredView? Restored, string? Refusal)> FollowAsync(
        Func<AdminClient, CancellationToken, Task<string>> begin, CancellationToken stop)
    {
        using var client = new AdminClient(options.Admin, StandbyPolling.RequestTimeout);
        try
        {
            StandbyView view;
            try
            {
                view = await StandbyPolling.SendAsync(client, begin, stop);
            }
            catch (AdminProblemException refusal) when (refusal.IsFinal)
            {
                return (null, refusal.Message);
            }
            view = await WaitAsync(client, view, stop);
            return view.RestoreId == id ? (view.Restored, view.Refusal) : (null, "another restore has begun");
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            await CancelAsync(client);
            throw;
        }
    }

    private async Task<StandbyView> WaitAsync(AdminClient client, StandbyView view, CancellationToken stop)
    {
        if (view.Role == "restoring")
            progress.Say("the nodes are loading the backup, and reject requests until they are done");
        progress.Begin("loading", totalBytes: 0);
        var read = view.BytesRead;
        while (view.RestoreId == id && view is { Restored: null, Refusal: null })
        {
            progress.Add(Math.Max(0, view.BytesRead - read ?? 0));
            read = view.BytesRead;
            view = await StandbyPolling.NextAsync(client, stop);
        }
        var waited = Stopwatch.StartNew();
        while (view.RestoreId == id && view is { Restored: not null, IsServing: false })
        {
            if (waited.Elapsed > StandbyPolling.Patience)
            {
                throw new BackupException("the nodes have loaded the backup, but some shards have no leader; check "
                    + "`ctl status`, and then finish the restore with --resume");
            }
            view = await StandbyPolling.NextAsync(client, stop);
        }
        return view;
    }

    private async Task CancelAsync(AdminClient client)
    {
        using var limit = new CancellationTokenSource(s_cancelTimeout);
        try
        {
            await client.DeleteAsync($"restores/{id}", limit.Token);
        }
        catch (Exception failure) when (failure is AdminProblemException or OperationCanceledException)
        {
            progress.Say("the nodes may still complete the restore; run it with --resume to wait for that");
        }
    }
}
