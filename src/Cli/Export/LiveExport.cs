using System.Diagnostics;
using System.Text;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Ctl;
using ShardStore.Cli.Import;
using ShardStore.Client;
using ShardStore.Client.Requests;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Resp;

namespace ShardStore.Cli.Export;

internal sealed record ExportOptions(Uri Admin, NodeAddress Target, SourceAccess Access)
{
    public bool Follow { get; init; }
    public bool Verify { get; init; }
    public bool Restart { get; init; }
    public bool SkipUnsupported { get; init; }
    public bool DropFieldTtls { get; init; }

    /// <summary>Null to go by what the target says it is.</summary>
    public RdbFormat? Format { get; init; }
}

/// <summary>Copies the cluster to a server, and then each key that a change stream names. The first entry that a new
/// consumer gets is a resync of all keys, so the initial copy is no special case.</summary>
internal sealed class LiveExport(
    ExportOptions options, TargetDatabases cluster, ExportState state, WorkProgress progress)
    : IDisposable
{
    private const string Group = "export";

    /// <summary>A key that changes often is copied only once for so many entries.</summary>
    private const int MergedChangesMax = 20_000;

    private static readonly TimeSpan s_wait = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_reportPeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_outageMax = TimeSpan.FromMinutes(1);

    private readonly AdminClient _admin = new(options.Admin, ChangesCommand.Timeout);
    private readonly KeyCopier _copier = new(cluster, options, progress);
    private readonly string _name = $"export-{(uint)ValueDigest.Hash(Encoding.UTF8.GetBytes($"{options.Target}")):x8}";
    private readonly Stopwatch _sinceReport = new();
    private readonly Stopwatch _sinceFailure = new();
    private string _shown = "";

    private KvBytes StreamKey => ChangeDefinition.KeyPrefix + _name;

    public async Task RunAsync(CancellationToken stop)
    {
        _copier.Target = await ExportTarget.ConnectAsync(options.Target, options.Access, stop);
        await PrepareAsync(stop);
        try
        {
            await FollowThroughOutagesAsync(stop);
        }
        catch (OperationCanceledException) when (options.Follow && stop.IsCancellationRequested)
        {
            progress.Say($"stopped: {_shown}");
            progress.Say(
                $"the cluster keeps capturing changes; resume the export, or run 'ctl changes delete {_name}'");
            return;
        }
        progress.Say($"caught up: {_copier.CopiedCount} keys copied");
        if (options.Verify)
            await _copier.VerifyAsync(stop);
        await DeleteStreamAsync(stop);
    }

    public void Dispose()
    {
        _copier.Target?.Dispose();
        _admin.Dispose();
    }

    private async Task PrepareAsync(CancellationToken stop)
    {
        var isDefined = await ReadStreamAsync(stop) is not null;
        // The stream of an export that was given up says nothing about what has changed since.
        if (!isDefined)
            await cluster.First.ExecuteAsync(StreamKey, ["DEL", StreamKey], RawCommandKind.Write, stop);
        await _admin.PutAsync(
            $"changes/{_name}", new ChangeStreamRequest { AllDatabases = true }, AdminJson.Default.ChangeStreamRequest,
            stop);
        if (state.RunIds is null && await WhyUnsuitableAsync(stop) is { } reason)
        {
            if (!isDefined)
                await DeleteStreamAsync(stop);
            throw new BackupException($"the target {options.Target} {reason}; nothing was written");
        }
        if (options.Restart || state.RunIds != _copier.Target.RunIds)
            await StartOverAsync(_copier.Target.RunIds, stop);
    }

    /// <summary>The new stream appears in the target only if that is this cluster, whatever its address.</summary>
    private async Task<string?> WhyUnsuitableAsync(CancellationToken stop)
    {
        var own = await _copier.Target.ReadAsync(0, [new RdbRecord(StreamKey, default, default, 0)], stop);
        return !own[0].Value.IsEmpty ? "is this cluster"
            : (await _copier.Target.FindUsedAsync(stop)).Count == 0 ? null
            : "contains keys; export to an empty server, or resume an export with its --state directory";
    }

    /// <summary>Without its group, the stream begins with a resync of all keys.</summary>
    private async Task StartOverAsync(string runIds, CancellationToken stop)
    {
        if (state.RunIds is not null && state.RunIds != runIds)
            progress.Say("the target has restarted or failed over, so all keys are copied again");
        await cluster.First.ExecuteAsync(
            StreamKey, ["XGROUP", "DESTROY", StreamKey, Group], RawCommandKind.Write, stop);
        _copier.ForgetFunctions();
        state.Save(runIds);
    }

    private async Task FollowThroughOutagesAsync(CancellationToken stop)
    {
        for (var isFirst = true; ; isFirst = false)
        {
            try
            {
                if (!isFirst)
                {
                    _copier.Target.Dispose();
                    _copier.Target = await ExportTarget.ConnectAsync(options.Target, options.Access, stop);
                }
                await FollowAsync(stop);
                return;
            }
            catch (Exception failure) when (_sinceFailure.Elapsed < s_outageMax && failure is
                (IOException and not BackupException) or ClientException { Kind: not ClientErrorKind.Refused })
            {
                if (!_sinceFailure.IsRunning)
                    progress.Say($"{failure.Message}; trying again for {s_outageMax.TotalSeconds} s");
                _sinceFailure.Start();
                await Task.Delay(s_retryPause, stop);
            }
        }
    }

    /// <summary>Unless it follows, it returns when the target has all that was written before the copy ended.</summary>
    private async Task FollowAsync(CancellationToken stop)
    {
        var cursor = cluster.First.Changes(_name).CursorOf(Group);
        var (sinceCopy, lastNeeded) = (new Stopwatch(), (long?)null);
        _sinceReport.Reset();
        while (true)
        {
            var changes = await ReadAsync(cursor, stop);
            var isReportDue = !_sinceReport.IsRunning || _sinceReport.Elapsed >= s_reportPeriod;
            // A broken connection is replaced without notice.
            if ((isReportDue || !options.Follow) && await _copier.Target.ReadRunIdsAsync(stop) is var runIds
                && runIds != state.RunIds)
            {
                await StartOverAsync(runIds, stop);
                (cursor, lastNeeded) = (cluster.First.Changes(_name).CursorOf(Group), null);
                continue;
            }
            await ApplyAsync(changes, stop);
            if (changes is [.., var last])
                await cursor.TrySaveAsync(last);
            _sinceFailure.Reset();
            sinceCopy.Start();
            if (isReportDue)
                await ReportAsync(stop);
            if (options.Follow)
                continue;
            if (lastNeeded is not null && (changes.Count == 0 || changes[^1].Sequence >= lastNeeded))
                return;
            lastNeeded ??= await FindLastNeededAsync(sinceCopy.Elapsed, stop);
        }
    }

    /// <summary>Returns null while older changes have not reached the stream.</summary>
    private async Task<long?> FindLastNeededAsync(TimeSpan age, CancellationToken stop)
    {
        if (await ReadStreamAsync(stop) is not { ConnectedSlots: HashSlot.Count } stream
            || stream.DelaySeconds > age.TotalSeconds)
            return null;
        // The stream may have been read before a shard sent its last changes.
        return (await ReadStreamAsync(stop))?.Partitions[0].LastSequence;
    }

    private static async Task<List<KeyChange>> ReadAsync(ChangeCursor cursor, CancellationToken stop)
    {
        var changes = await cursor.ReadAsync(s_wait, stop);
        for (var count = changes.Count; count >= ChangeCursor.BatchEntries && changes.Count < MergedChangesMax;)
        {
            var more = await cursor.ReadAsync(TimeSpan.Zero, stop);
            changes.AddRange(more);
            count = more.Count;
        }
        return changes;
    }

    private async Task ApplyAsync(List<KeyChange> changes, CancellationToken stop)
    {
        var resyncs = changes.FindAll(change => change.Kind == ChangeKind.Resync);
        if (resyncs.Count > 0)
        {
            progress.Say("copying all keys"
                + (resyncs.Exists(each => each.Sequence > 0) ? " whose changes are missing" : ""));
            await ReadStreamAsync(stop);
            await _copier.ResyncAsync(key => resyncs.Exists(resync => resync.Covers(key)), stop);
        }
        foreach (var keys in changes.Except(resyncs).GroupBy(change => change.Database, change => change.Key))
            await _copier.CopyAsync((ulong)keys.Key, keys.Distinct(), stop);
    }

    private async Task ReportAsync(CancellationToken stop)
    {
        _sinceReport.Restart();
        await _copier.CopyFunctionsAsync(stop);
        var status = $"{_copier.CopiedCount} keys copied, lag ";
        try
        {
            var stream = await ReadStreamAsync(stop)
                ?? throw new BackupException($"the change stream {_name} has been deleted; start the export again");
            var own = stream.Groups.FirstOrDefault(group => group.Name == Group);
            status += stream.ConnectedSlots < HashSlot.Count || own is null ? "unknown"
                : $"{own.Lag} changes ({Quantity.Seconds(Math.Max(own.LagSeconds, stream.DelaySeconds))})";
            status += stream.Problem is null ? "" : $"; {stream.Problem}";
        }
        catch (AdminProblemException unanswered)
        {
            status += $"unknown: {unanswered.Message}";
        }
        if (status != _shown)
            progress.Say("following: " + (_shown = status));
    }

    /// <summary>Also notes which keys belong to change streams.</summary>
    private async Task<ChangeStreamView?> ReadStreamAsync(CancellationToken stop)
    {
        var streams = await _admin.GetAsync("changes", AdminJson.Default.IReadOnlyListChangeStreamView, stop);
        _copier.Excluded = [.. streams.SelectMany(
            stream => stream.Partitions,
            (stream, partition) => ((ulong)(stream.Database ?? 0), (KvBytes)partition.Key))];
        return streams.FirstOrDefault(stream => stream.Name == _name);
    }

    private async Task DeleteStreamAsync(CancellationToken stop)
    {
        await _admin.DeleteAsync($"changes/{_name}", stop);
        await cluster.First.ExecuteAsync(StreamKey, ["DEL", StreamKey], RawCommandKind.Write, stop);
    }
}
