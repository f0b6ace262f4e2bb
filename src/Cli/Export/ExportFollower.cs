using System.Diagnostics;
using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Resp;

namespace ShardStore.Cli.Export;

/// <summary>Copies each key that the change stream names, and in between advances the scan of all keys. Both read a key
/// as it is now, and never at the same time, so an older value cannot overwrite a newer one.</summary>
internal sealed class ExportFollower
{
    private const int ListCopiesMax = 3;

    private static readonly TimeSpan s_wait = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_reportPeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    /// <summary>An export that follows waits for as long as an outage lasts.</summary>
    private static readonly TimeSpan s_outageMax = TimeSpan.FromMinutes(1);

    private readonly ExportSides _sides;
    private readonly ExportState _state;
    private readonly ExportOptions _options;
    private readonly WorkProgress _progress;
    private readonly KeyCopier _copier;
    private readonly FunctionCopier _functions;
    private readonly ExportScan _scan;
    private readonly Stopwatch _sinceReport = new();
    private readonly Stopwatch _sinceSave = Stopwatch.StartNew();
    private readonly Stopwatch _sinceFailure = new();

    /// <summary>An export that does not follow must apply all changes from before this was started.</summary>
    private readonly Stopwatch _sinceCopy = new();
    private long? _lastNeeded;
    private int _listCopies;
    private long _evicted;
    private string _shown = "";

    public ExportFollower(ExportSides sides, ExportState state, ExportOptions options, WorkProgress progress)
    {
        (_sides, _state, _options, _progress) = (sides, state, options, progress);
        _copier = new KeyCopier(sides, state, options, progress) { Overwrites = options.Restart };
        _functions = new FunctionCopier(sides, state, options, progress);
        _scan = new ExportScan(sides, state, _copier);
    }

    public string Status => _shown.Split(": ", 2)[^1];

    public async Task PrepareAsync(TargetStatus status, bool isStreamNew, CancellationToken stop)
    {
        if (isStreamNew || _options.Restart || _state.Current is { Position: null } or { IsFinished: true })
        {
            var end = await _sides.Changes.FindEndAsync(stop);
            _state.Current = _state.Current with { Position = end, IsFinished = false };
            ScanAll(status, "copying all keys", isTargetEmpty: _state.IsNew);
        }
        else if (status.Evicted != _state.Current.Evicted)
        {
            ScanAll(status, "the target may have evicted keys, so all keys are compared again");
        }
        else if (_scan.IsActive)
        {
            _progress.Say("resuming the copy");
        }
        _state.Save();
    }

    /// <summary>Unless it follows, it returns when the target has all that was written before the copy ended.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        for (string? shown = null; ;)
        {
            try
            {
                if (shown is not null)
                    await _sides.Target.ConnectAsync(stop);
                await FollowAsync(stop);
                _progress.Say($"caught up: {_copier.CopiedCount} keys copied");
                return;
            }
            catch (Exception failure) when (IsWorthRetrying(failure))
            {
                if (!_sinceFailure.IsRunning || failure.Message != shown)
                    _progress.Say($"{shown = failure.Message}; trying again");
                _sinceFailure.Start();
                await Task.Delay(s_retryPause, stop);
            }
        }
    }

    private bool IsWorthRetrying(Exception failure) => (_options.Follow || _sinceFailure.Elapsed < s_outageMax)
        && failure is (IOException and not BackupException)
            or ClientException { Kind: not ClientErrorKind.Refused } or AdminProblemException { IsFinal: false };

    private async Task FollowAsync(CancellationToken stop)
    {
        _sides.Changes.Seek(_state.Current.Position!);
        _scan.Rewind();
        await CheckTargetAsync(stop);
        await _copier.DiscardUnfinishedAsync(stop);
        for (_sinceReport.Reset(); ; _sinceFailure.Reset())
        {
            var working = Stopwatch.StartNew();
            var changes = await _sides.Changes.ReadAsync(_scan.IsActive ? TimeSpan.Zero : s_wait, stop);
            await ApplyAsync(changes, stop);
            // The scan gets at least half of the time, so it finishes whatever the rate of changes is.
            for (var until = working.Elapsed + (working.Elapsed > s_wait ? working.Elapsed : s_wait);
                _scan.IsActive && working.Elapsed < until; Unsettle())
                await _scan.StepAsync(stop);
            if (_sinceSave.Elapsed >= s_wait)
                await SaveAsync(stop);
            if (!_sinceReport.IsRunning || _sinceReport.Elapsed >= s_reportPeriod)
                await ReportAsync(stop);
            _copier.Overwrites &= _scan.IsActive;
            if (!_options.Follow && await HasCaughtUpAsync(changes, stop))
                return;
        }
    }

    private async Task ApplyAsync(List<KeyChange> changes, CancellationToken stop)
    {
        foreach (var resync in changes.Where(change => change.Kind == ChangeKind.Resync))
        {
            if (!_scan.IsActive)
                _progress.Say("comparing the keys whose changes are missing");
            _scan.Enqueue(new ScanProgress(resync.Slots.First, resync.Slots.Last));
        }
        var names = changes.Where(change => change.Kind != ChangeKind.Resync)
            .Select(change => new KeyName((ulong)change.Database, change.Key)).Distinct().Where(_sides.IsExported);
        foreach (var keys in names.GroupBy(name => name.Database, name => name.Key))
            await _copier.CopyAsync(keys.Key, keys, haveChanged: true, stop);
        if (changes is [.., var last])
            _state.Current = _state.Current with { Position = new StreamPosition(last.Id, last.Sequence) };
    }

    private async Task SaveAsync(CancellationToken stop)
    {
        _state.Save();
        await _sides.Changes.TrimAsync(stop);
        _sinceSave.Restart();
    }

    private void Unsettle()
    {
        _sinceCopy.Restart();
        (_lastNeeded, _copier.UnsettledList) = (null, null);
    }

    private async Task<bool> HasCaughtUpAsync(List<KeyChange> changes, CancellationToken stop)
    {
        // The copy of a large list is right only if no change follows it.
        if (_copier.UnsettledList is { } list && ++_listCopies > ListCopiesMax)
        {
            throw new BackupException(
                $"the large list {list} keeps changing while it is copied; stop its writers, and resume the export");
        }
        if (_copier.UnsettledList is not null || !_sinceCopy.IsRunning)
            Unsettle();
        if (_scan.IsActive)
            return false;
        if (_lastNeeded is null || (changes is [.., var last] && last.Sequence < _lastNeeded))
        {
            _lastNeeded ??= await FindLastNeededAsync(_sinceCopy.Elapsed, stop);
            return false;
        }
        await CheckTargetAsync(stop);
        await _functions.CopyAsync(overwrites: false, stop);
        await SaveAsync(stop);
        return !_scan.IsActive;
    }

    /// <summary>Returns null while older changes have not reached the stream.</summary>
    private async Task<long?> FindLastNeededAsync(TimeSpan age, CancellationToken stop)
    {
        var stream = await DescribeAsync(stop);
        if (stream.ConnectedSlots < HashSlot.Count || stream.DelaySeconds > age.TotalSeconds)
        {
            return stream.Problem is null || age < s_outageMax ? null
                : throw new BackupException($"the latest changes cannot be exported, because {stream.Problem}");
        }
        // The stream may have been read before a shard sent its last changes.
        return (await DescribeAsync(stop)).Partitions[0].LastSequence;
    }

    private async Task CheckTargetAsync(CancellationToken stop)
    {
        var status = await _sides.Target.ReadStatusAsync(stop);
        if (_state.Current.RunIds.Split(',', StringSplitOptions.RemoveEmptyEntries).Except(status.Ids).Any())
            ScanAll(status, "the target has restarted or failed over, so all keys are compared again");
        _state.Current = _state.Current with { RunIds = string.Join(',', status.Ids) };
        _evicted = status.Evicted - _state.Current.Evicted;
        if (_evicted > 0 && !_options.Follow)
            throw new BackupException($"the target has evicted {_evicted} keys; raise its maxmemory, and export again");
    }

    private void ScanAll(TargetStatus status, string reason, bool isTargetEmpty = false)
    {
        _progress.Say(reason);
        _state.Current = _state.Current with { RunIds = string.Join(',', status.Ids), Evicted = status.Evicted };
        _scan.Restart(ScanProgress.OfAll with { IsSwept = isTargetEmpty });
        _functions.Forget();
    }

    private async Task ReportAsync(CancellationToken stop)
    {
        _sinceReport.Restart();
        await CheckTargetAsync(stop);
        await _functions.CopyAsync(_copier.Overwrites, stop);
        var status = $"{_copier.CopiedCount} keys copied, lag ";
        try
        {
            var stream = await DescribeAsync(stop);
            var own = stream.Groups.FirstOrDefault(group => group.Name == ExportChanges.Group);
            status += stream is not { ConnectedSlots: HashSlot.Count, Partitions: [{ LastSequence: { } end }] }
                ? "unknown" : $"{Math.Max(0, end - _state.Current.Position!.Sequence)} changes "
                    + $"({Quantity.Seconds(Math.Max(own?.LagSeconds ?? 0, stream.DelaySeconds))})";
            status += stream.Problem is null ? "" : $"; {stream.Problem}";
        }
        catch (AdminProblemException unanswered)
        {
            status += $"unknown: {unanswered.Message}";
        }
        status += _evicted > 0 ? $"; the target has evicted {_evicted} keys, so raise its maxmemory" : "";
        status = (_scan.IsActive ? "copying: " : "following: ") + status;
        if (status != _shown)
            _progress.Say(_shown = status);
    }

    private async Task<ChangeStreamView> DescribeAsync(CancellationToken stop) =>
        await _sides.Changes.DescribeAsync(stop) ?? throw new BackupException(
            $"the change stream {_sides.Changes.Name} has been deleted; start the export again");
}
