using ShardStore.Cli.Loading;
using ShardStore.Client;
using ShardStore.Engine;

namespace ShardStore.Cli.Backup;

/// <summary>Restores a value that cannot be part of a batch, and reads it back.</summary>
internal sealed class ValueRestore(RestoreTarget target, RestoreTally tally, KeyRules rules, CancellationToken stop)
{
    private readonly LargeValues _values = new(target, stop);

    public async ValueTask RunAsync(StoredCollection source)
    {
        var isGone = IsGone(source, target.NowMs);
        var isWritten = !isGone && !(rules.KeepsExisting && await target.ExistsAsync(source.Key, stop))
            && (rules.IsDryRun || await TryWriteAsync(source));
        if (isWritten)
            tally.OnWritten(1, source.Bytes);
        else if (isGone)
            tally.OnExpired();
        else
            tally.OnKept(1);
        if (rules.IsDryRun)
            return;
        if (!isWritten && rules.IsLive && LargeValues.TakesSteps(source))
            await StagedKey.DiscardAsync(target, source.Key, stop);
        if (isWritten ? !rules.IsLive || rules.ComparesValues : !isGone && rules.ComparesKept)
            await ReadBackAsync(source);
    }

    private static bool IsGone(StoredCollection source, long nowMs) => source.IsExpired(nowMs)
        || (source.Type == KeyType.Hash && (source with { NowMs = nowMs }).Read("HLEN", source.Key).Integer == 0);

    private Task<bool> TryWriteAsync(StoredCollection source) => rules.IsLive && LargeValues.TakesSteps(source)
        ? StagedKey.WriteAsync(
            target, source.Key, !rules.KeepsExisting, key => _values.WriteAsync(source, key, replaces: true), stop)
        : _values.WriteAsync(source, source.Key, replaces: !rules.KeepsExisting);

    private async Task ReadBackAsync(StoredCollection source)
    {
        if (await IsThereAsync(source))
            tally.OnReadBack(1);
        else if (!IsGone(source, target.LatestMs))
            throw BackupException.NotReadBack(source.Key.Span);
    }

    private async Task<bool> IsThereAsync(StoredCollection source)
    {
        var comparison = new CollectionComparison(source, target, stop);
        try
        {
            return await comparison.HasSameExpiryAsync() && (!rules.ComparesValues
                || await _values.IsIdenticalAsync(source) || await comparison.HasSameValueAsync());
        }
        // Some reads of streams and filters fail instead of returning nothing when the key has expired.
        catch (ClientException failure) when (failure.ErrorCode is not null && IsGone(source, target.LatestMs))
        {
            return false;
        }
    }
}
