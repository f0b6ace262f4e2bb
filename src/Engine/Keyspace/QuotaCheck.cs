using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Judges the requests of a batch by what they have left in the write buffer. A request may add data to a full
/// database if it frees more, and one that stores much more than its arguments must have room for that.</summary>
internal sealed class QuotaCheck(DatabaseQuotas quotas, Keyspace keys)
{
    private long[]? _earlierGrowth;
    private int _savepoint;
    private long _paidBytes;

    // The request gets this error unless it frees space.
    private string? _refusal;

    /// <summary>Returns null if there are no quotas.</summary>
    public static QuotaCheck? Of(DatabaseQuotas quotas, Keyspace keys) =>
        quotas == DatabaseQuotas.None ? null : new(quotas, keys);

    public void Begin(Invocation request)
    {
        (_savepoint, _paidBytes) = (keys.Buffer.Begin(), keys.Buffer.PendingBytes + request.Arguments.ByteCount);
        _refusal = quotas.RefusalOf(request.Spec, request.Arguments.List, request.Database);
    }

    /// <summary>Receives a command of a script, and returns the error if the script must end at once.</summary>
    public string? OnCommand(CommandSpec spec, ArgumentList arguments)
    {
        var refusal = quotas.RefusalOf(spec, arguments, keys.Database);
        _refusal ??= refusal;
        return spec.Name == "swapdb" ? refusal : null;
    }

    /// <summary>Returns the error if the request's writes must be discarded.</summary>
    public string? End(Invocation request)
    {
        if (_refusal is null && keys.Buffer.PendingBytes - _paidBytes < quotas.MeasuredBytesMin)
            return null;
        var growth = keys.Buffer.MeasureGrowth(_savepoint, keys.Record);
        _earlierGrowth ??= new long[Databases.CountMax];
        var hasFreed = false;
        for (var database = 0; database < growth.Length; database++)
        {
            if (growth[database] == 0 || quotas[database] is not { } quota)
                continue;
            var bytes = Sum(growth, quota);
            if (_refusal is not null && quota.Refusal is not null && bytes > 0)
                return quota.Refusal;
            hasFreed |= quota.Refusal is not null && bytes < 0;
            if (bytes - request.Arguments.ByteCount >= quota.MeasuredBytesMin
                && quota.RefusalOfGrowth(bytes, Sum(_earlierGrowth, quota)) is { } refusal)
                return refusal;
        }
        if (_refusal is not null && !hasFreed)
            return _refusal;
        for (var database = 0; database < growth.Length; database++)
            _earlierGrowth[database] += growth[database];
        return null;
    }

    /// <summary>The same for a request that was stopped because it writes too much for the buffer.</summary>
    public string? EndEarly(Invocation request) => _refusal ?? End(request)
        ?? (request.Spec.Has(CommandFlags.DenyOutOfMemory)
            ? quotas[request.Database]?.RefusalOfGrowth(keys.Buffer.PendingBytes, earlierBytes: 0) : null);

    private long Sum(long[] byDatabase, IStorageQuota quota) =>
        byDatabase.Where((_, database) => quotas[database] == quota).Sum();
}
