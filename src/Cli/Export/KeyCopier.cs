using System.Runtime.CompilerServices;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;
using ShardStore.Client;

namespace ShardStore.Cli.Export;

/// <summary>Makes keys of the target equal to the cluster's, or checks that they are. It always copies a whole key as
/// it is now, so every step may be repeated.</summary>
internal sealed class KeyCopier(TargetDatabases cluster, ExportOptions options, WorkProgress progress)
{
    /// <summary>Their values are in memory at the same time.</summary>
    private const int KeysAtOnce = 256;

    private const int LargeBytes = 1 << 20;
    private const int NamedKeysMax = 1_000;

    private readonly Dictionary<(ulong, KvBytes), int> _largeCopies = [];
    private readonly HashSet<(ulong, KvBytes)> _skipped = [];
    private readonly HashSet<KvBytes> _libraries = [];

    public ExportTarget Target { get; set; } = null!;

    /// <summary>The keys of the change streams, whose changes are not captured.</summary>
    public HashSet<(ulong Database, KvBytes Key)> Excluded { get; set; } = [];

    public long CopiedCount { get; private set; }

    public async Task CopyAsync(ulong database, IEnumerable<KvBytes> keys, CancellationToken stop)
    {
        foreach (var page in keys.Chunk(KeysAtOnce))
        {
            var records = await ReadAsync(database, page, stop);
            var rejected = await Target.WriteAsync(database, records, stop);
            foreach (var (record, error) in rejected)
                Skip(database, record, error);
            // An older value would pass for the current one.
            await Target.WriteAsync(database, [.. rejected.Select(each => each.Record with { Value = default })], stop);
            CopiedCount += records.Length - rejected.Count;
            foreach (var record in records.Where(record => record.Value.Length >= LargeBytes))
                NoteLarge(database, record);
        }
    }

    /// <summary>Copies the keys of a resync, and deletes those that only the target has.</summary>
    public async Task ResyncAsync(Func<KvBytes, bool> isCovered, CancellationToken stop)
    {
        await foreach (var (database, keys) in ScanBothAsync(isCovered, stop))
            await CopyAsync(database, keys, stop);
    }

    public async Task CopyFunctionsAsync(CancellationToken stop)
    {
        var libraries = (await FetchLibrariesAsync(stop)).Loadable;
        foreach (var library in libraries.Where(library => !_libraries.Contains(library.Source)))
        {
            if (await Target.LoadAsync(library, stop) is { } error)
                Refuse($"the function library {library.Name}", error, "");
        }
        _libraries.Clear();
        _libraries.UnionWith(libraries.Select(library => (KvBytes)library.Source));
    }

    /// <summary>The target may have lost all that it had.</summary>
    public void ForgetFunctions() => _libraries.Clear();

    public async Task VerifyAsync(CancellationToken stop)
    {
        var (count, different, names) = (0L, 0L, new List<string>());
        await foreach (var (database, keys) in ScanBothAsync(key => true, stop))
        {
            var expected = await ReadAsync(database, keys.Where(key => !_skipped.Contains((database, key))), stop);
            var (actual, nowMs) = (await Target.ReadAsync(database, expected, stop), cluster.First.LatestMs);
            count += expected.Length;
            foreach (var (one, _) in expected.Zip(actual).Where(pair => !AreEqual(pair.First, pair.Second, nowMs)))
            {
                if (different++ < 5)
                    names.Add(one.Name);
            }
        }
        if (different > 0)
        {
            throw new BackupException($"{different} of {count} keys differ, such as {string.Join(", ", names)}; is a "
                + "client still writing to the cluster or to the target? --restart copies all keys again");
        }
        var present = (await Target.FetchLibrariesAsync(stop)).Loadable.Select(library => (KvBytes)library.Source);
        if (!options.SkipUnsupported && !_libraries.IsSubsetOf(present))
            throw new BackupException("a function library is missing or different in the target");
        progress.Say($"verified {count} keys: values and TTLs are equal"
            + (_skipped.Count > 0 ? $"; {_skipped.Count} more were left out" : ""));
    }

    private static bool AreEqual(RdbRecord expected, RdbRecord actual, long nowMs)
    {
        var parts = ValueDigest.PartsOf(expected, isReplicated: true);
        var digest = ValueDigest.Of(expected, nowMs, parts);
        return digest == ValueDigest.Of(actual, nowMs, parts)
            && (digest == 0 || expected.ExpireAtMs == actual.ExpireAtMs);
    }

    private async Task<ImportedLibraries> FetchLibrariesAsync(CancellationToken stop) =>
        ImportedLibraries.OfDump(await cluster.First.ExecuteAnywhereAsync(["FUNCTION", "DUMP"], stop));

    /// <summary>Lists the keys of the cluster, and then the target's keys that were not among them.</summary>
    private async IAsyncEnumerable<(ulong Database, KvBytes[] Keys)> ScanBothAsync(
        Func<KvBytes, bool> isWanted, [EnumeratorCancellation] CancellationToken stop)
    {
        var inTarget = await Target.FindUsedAsync(stop);
        foreach (var database in (await cluster.FindUsedAsync(stop)).Union(inTarget))
        {
            HashSet<ulong> seen = [];
            bool IsNew(KvBytes key) =>
                isWanted(key) && !Excluded.Contains((database, key)) && seen.Add(ValueDigest.Hash(key.Span));
            var source = new ImportTarget(await cluster.OpenAsync(database, stop));
            await foreach (var keys in source.ScanAsync(slots: _ => true, stop))
                yield return (database, Array.FindAll(keys, IsNew));
            if (!inTarget.Contains(database))
                continue;
            await foreach (var keys in Target.ScanAsync(database, stop))
                yield return (database, Array.FindAll(keys, IsNew));
        }
    }

    /// <summary>A key that changes between the two commands is in the stream, and will be copied again.</summary>
    private async Task<RdbRecord[]> ReadAsync(ulong database, IEnumerable<KvBytes> keys, CancellationToken stop)
    {
        var source = await cluster.OpenAsync(database, stop);
        return await Task.WhenAll(keys.Select(async key =>
        {
            var dump = source.ExecuteAsync(key, ["DUMP", key], RawCommandKind.Read, stop).AsTask();
            var expiry = source.ExecuteAsync(key, ["PEXPIRETIME", key], RawCommandKind.Read, stop).AsTask();
            await Task.WhenAll(dump, expiry);
            var record = ExportTarget.RecordOf(key, await dump, await expiry);
            return FieldTtls.Convert(record, options.Format ?? Target.Format, options.DropFieldTtls, source.NowMs);
        }));
    }

    private void Skip(ulong database, RdbRecord record, string error)
    {
        var hasFieldTtls = record.Type is Engine.RdbType.ExpiringHash or Engine.RdbType.ValkeyExpiringHash;
        if (_skipped.Add((database, record.Key)))
            Refuse(record.Name, error, hasFieldTtls && !Target.HasFieldTtls ? "--drop-field-ttls, or " : "");
    }

    private void Refuse(string what, string error, string remedy)
    {
        if (!options.SkipUnsupported)
            throw new BackupException(
                $"the target rejected {what} ({error}); use {remedy}--skip-unsupported to leave it out");
        progress.Say($"left out {what}, which the target rejected: {error}");
    }

    private void NoteLarge(ulong database, RdbRecord record)
    {
        var copies = _largeCopies.GetValueOrDefault((database, record.Key)) + 1;
        if (copies > 1 || _largeCopies.Count < NamedKeysMax)
            _largeCopies[(database, record.Key)] = copies;
        if (copies == 3)
        {
            progress.Say($"{record.Name} has {Quantity.Bytes(record.Value.Length)} and is copied as a whole whenever "
                + "it changes, which delays the export");
        }
    }
}
