using System.Text;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;

namespace ShardStore.Cli.Export;

/// <summary>An export to a server, from the check of its target to the deletion of its change stream.</summary>
internal sealed class LiveExport : IDisposable
{
    private readonly ExportOptions _options;
    private readonly ExportState _state;
    private readonly WorkProgress _progress;
    private readonly ExportSides _sides;

    public LiveExport(ExportOptions options, TargetDatabases cluster, ExportState state, WorkProgress progress)
    {
        var name = state.Current.Stream
            ?? $"export-{(uint)ValueDigest.Hash(Encoding.UTF8.GetBytes(state.Current.Target)):x8}";
        (_options, _state, _progress, _sides) = (options, state, progress, new ExportSides(cluster, options, name));
    }

    public async Task RunAsync(CancellationToken stop)
    {
        var status = await _sides.Target.ConnectAsync(stop);
        // A replica that has been promoted is the same target under another address.
        if (_state.Current.Target != $"{_options.Target}"
            && !_state.Current.RunIds.Split(',').Intersect(status.Ids.Concat(status.FormerIds)).Any())
            throw _state.BelongsElsewhere();
        _state.Current = _state.Current with { Target = $"{_options.Target}", Stream = _sides.Changes.Name };
        try
        {
            if (_state.Current.IsFinished && !_options.Restart && await _sides.Target.FindKeyAsync(stop) is not null)
                await RepeatAsync(stop);
            else
                await ExportAsync(status, stop);
        }
        finally
        {
            if (_sides.Changes.MayExist)
            {
                _progress.Say("the cluster keeps capturing changes; resume the export, or run "
                    + $"'ctl changes delete {_sides.Changes.Name}'");
            }
        }
    }

    public void Dispose() => _sides.Dispose();

    private async Task ExportAsync(TargetStatus status, CancellationToken stop)
    {
        var isStreamNew = await _sides.Changes.CreateAsync(stop);
        if (_state.IsNew && await WhyUnsuitableAsync(stop) is { } reason)
        {
            if (isStreamNew)
                await _sides.Changes.DeleteAsync(stop);
            throw new BackupException($"the target {_options.Target} {reason}; nothing was written");
        }
        var follower = new ExportFollower(_sides, _state, _options, _progress);
        await follower.PrepareAsync(status, isStreamNew, stop);
        try
        {
            await follower.RunAsync(stop);
        }
        catch (OperationCanceledException) when (_options.Follow && stop.IsCancellationRequested)
        {
            _state.Save();
            _progress.Say($"stopped: {follower.Status}");
            return;
        }
        if (_options.Verify)
            await VerifyAsync(stop);
        _state.Current = _state.Current with { IsFinished = true };
        _state.Save();
        await _sides.Changes.DeleteAsync(stop);
    }

    /// <summary>Clients may be using the target by now, and even the keys that they have deleted must stay deleted.
    /// </summary>
    private async Task RepeatAsync(CancellationToken stop)
    {
        if (await _sides.Changes.DescribeAsync(stop) is not null)
            await _sides.Changes.DeleteAsync(stop);
        if (!_options.Verify)
        {
            throw new BackupException($"the export to {_options.Target} has already finished, so nothing was written; "
                + "--verify compares both sides, and --restart discards what has changed in the target since");
        }
        _progress.Say("the export has already finished, so both sides are only compared");
        await VerifyAsync(stop);
    }

    private async Task VerifyAsync(CancellationToken stop)
    {
        await new FunctionCopier(_sides, _state, _options, _progress).VerifyAsync(stop);
        await new KeyComparison(_sides, _state.Written, _options.SkipUnsupported, _progress).RunAsync(stop);
    }

    /// <summary>The new stream appears in the target only if that is this cluster, whatever its address.</summary>
    private async Task<string?> WhyUnsuitableAsync(CancellationToken stop) =>
        (await _sides.Readers.Target.FindTypesAsync(0, [_sides.Changes.Key], stop))[0].Exists ? "is this cluster"
        : await _sides.Target.FindKeyAsync(stop) is { } key
            ? $"contains keys, such as {key}; export to an empty server, or resume an export with its --state directory"
            : null;
}
