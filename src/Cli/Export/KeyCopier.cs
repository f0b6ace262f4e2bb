using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;
using ShardStore.Client;
using ShardStore.Engine;

namespace ShardStore.Cli.Export;

/// <summary>Makes keys of the target equal to the cluster's. It always copies a whole key as it is now, so every step
/// may be repeated. It first reads what the target has, and stops if the export has not written that.</summary>
internal sealed class KeyCopier(ExportSides sides, ExportState state, ExportOptions options, WorkProgress progress)
{
    private const int LargeBytes = 1 << 20;
    private const int NamedKeysMax = 1_000;

    private readonly Dictionary<KeyName, int> _largeCopies = [];
    private readonly HashSet<KeyName> _skipped = [];
    private readonly LargeKeyCopier _large = new(sides, state);

    /// <summary>The operator has asked to replace the keys of other clients too.</summary>
    public bool Overwrites { get; set; }

    /// <summary>The last list that was copied in pieces. Elements are missed if its indexes shift meanwhile.</summary>
    public KeyName? UnsettledList { get; set; }

    public long CopiedCount { get; private set; }

    private WrittenKeys Written => state.Written;

    public static BackupException Conflict(string what) => new(
        $"another client has written {what} in the target, or the target has returned to an old state; the export has "
        + "stopped to protect that data, and --restart discards it");

    public Task DiscardUnfinishedAsync(CancellationToken stop) => _large.DiscardAsync(stop);

    /// <param name="database">Where the keys are.</param>
    /// <param name="keys">Must be distinct.</param>
    /// <param name="haveChanged">False if the target probably has the keys already.</param>
    /// <param name="stop">Cancels the copy.</param>
    public async Task CopyAsync(ulong database, IEnumerable<KvBytes> keys, bool haveChanged, CancellationToken stop)
    {
        foreach (var page in keys.Chunk(ValueReader.KeysAtOnce))
        {
            foreach (var batch in await ValueReader.PlanAsync(sides.Readers, database, page, stop))
            {
                if (batch is [{ Source.NeedsPieces: true } large])
                    await CopyLargeAsync(large.Source, large.Target, haveChanged, stop);
                else
                    await CopyWholeAsync(batch, stop);
            }
        }
    }

    /// <summary>The digests of streams, JSON documents and filters leave out details that a copy keeps.</summary>
    private static bool IsDigestComplete(KeySize key) => key.Type is "string" or "list" or "set" or "zset" or "hash";

    private static KvBytes[] CommandFor(KvBytes key, KeyContent wanted, bool replaces)
    {
        if (wanted.Record is not { } record)
            return ["DEL", key];
        var payload = new RdbWriter(1 + record.Value.Length + DumpFormat.TailBytes);
        payload.WriteByte((byte)record.Type);
        payload.WriteValue(record.Type, record.Value.Span);
        var version = record.Type switch
        {
            RdbType.ExpiringHash => DumpFormat.Redis74,
            RdbType.ValkeyExpiringHash => FieldTtls.Valkey9,
            _ => DumpFormat.Redis70,
        };
        KvBytes[] restore =
            ["RESTORE", key, $"{record.ExpireAtMs}", DumpFormat.Finish(payload, version).ToArray(), "ABSTTL"];
        return replaces ? [.. restore, "REPLACE"] : restore;
    }

    private async Task CopyWholeAsync(List<(KeySize Source, KeySize Target)> batch, CancellationToken stop)
    {
        List<Write> writes = [];
        foreach (var ((source, _), (wanted, held)) in batch.Zip(await sides.ReadAsync(batch, nowMs: 0, stop)))
        {
            var isSame = wanted.IsSameAs(held);
            if (!isSame)
                RequireOwn(source.Name, held);
            if (isSame && (!held.Exists || IsDigestComplete(source)))
                Written.Record(source.Name, held.Fingerprint, held.Fingerprint);
            else
                writes.Add(new(source, wanted, held));
        }
        if (writes is [])
            return;
        foreach (var (source, wanted, held) in writes.Where(write => write.Wanted.Record is not null))
            Written.Record(source.Name, held.Fingerprint, wanted.Fingerprint);
        var errors = await sides.Target.WriteAsync(writes[0].Source.Name.Database, writes.ConvertAll(write =>
            write.Wanted.Refusal is null ? CommandFor(write.Source.Name.Key, write.Wanted, write.Held.Exists)
                : ["EXISTS", write.Source.Name.Key]), stop);
        foreach (var ((source, wanted, held), error) in writes.Zip(errors))
        {
            if (wanted.Refusal is not null)
                await SkipAsync(source, held, $"the cluster cannot return {source.Name} ({wanted.Refusal})", stop);
            else if (error is not null)
                await SkipAsync(source, held, $"the target rejected {source.Name} ({error})", stop);
            else
                NoteCopy(source, wanted.Exists);
        }
        await RecordModulesAsync([.. writes.Where((write, i) => errors[i] is null)], stop);
    }

    /// <summary>A module may store a value in another form than it has received, such as the numbers in JSON.</summary>
    private async Task RecordModulesAsync(Write[] written, CancellationToken stop)
    {
        var modules = Array.FindAll(written, write => write.Wanted.Record?.Type == RdbType.Module);
        var stored = await sides.Readers.Target.ReadAsync([.. modules.Select(write => write.Source)], nowMs: 0, stop);
        foreach (var (write, content) in modules.Zip(stored))
            Written.Record(write.Source.Name, write.Wanted.Fingerprint, content.Fingerprint);
    }

    private async Task CopyLargeAsync(KeySize source, KeySize target, bool hasChanged, CancellationToken stop)
    {
        var held = (await sides.Readers.Target.ReadAsync([target], nowMs: 0, stop))[0];
        if (held.Exists && !(hasChanged && Written.Contains(source.Name, held.Fingerprint)))
        {
            var isSame = (await sides.Readers.Source.ReadAsync([source], nowMs: 0, stop))[0].IsSameAs(held);
            if (!isSame)
                RequireOwn(source.Name, held);
            Written.Record(source.Name, held.Fingerprint, held.Fingerprint);
            if (isSame && IsDigestComplete(source))
                return;
        }
        if (await _large.CopyAsync(source, held, stop) is { } error)
        {
            await SkipAsync(source, held, $"the target rejected {source.Name} ({error})", stop);
            return;
        }
        if (source.Type == "list")
            UnsettledList = source.Name;
        NoteCopy(source, exists: true);
    }

    private void RequireOwn(KeyName name, KeyContent held)
    {
        if (held.Exists && !Overwrites && !Written.Contains(name, held.Fingerprint))
            throw Conflict($"the key {name}");
    }

    private async Task SkipAsync(KeySize source, KeyContent held, string problem, CancellationToken stop)
    {
        if (!options.SkipUnsupported)
        {
            var mayHaveFieldTtls = source.Type == "hash" && sides.Source.HasFieldTtls && !sides.Target.HasFieldTtls;
            throw new BackupException($"{problem}; use {(mayHaveFieldTtls ? "--drop-field-ttls, or " : "")}"
                + "--skip-unsupported to leave it out");
        }
        // An older value would pass for the current one.
        if (held.Exists)
            await sides.Target.WriteAsync(source.Name.Database, [["DEL", source.Name.Key]], stop);
        Written.Record(source.Name, held.Fingerprint, WrittenKeys.Skipped);
        if (_skipped.Count < NamedKeysMax ? _skipped.Add(source.Name) : !_skipped.Contains(source.Name))
            progress.Say($"left out {source.Name}, because {problem}");
    }

    private void NoteCopy(KeySize source, bool exists)
    {
        CopiedCount++;
        if (!exists)
            Written.Remove(source.Name);
        if (source.Bytes < LargeBytes)
            return;
        var copies = _largeCopies.GetValueOrDefault(source.Name) + 1;
        if (copies > 1 || _largeCopies.Count < NamedKeysMax)
            _largeCopies[source.Name] = copies;
        if (copies == 3)
        {
            progress.Say($"{source.Name} has {Quantity.Bytes(source.Bytes)} and is copied as a whole whenever it "
                + "changes, which delays the export");
        }
    }

    private sealed record Write(KeySize Source, KeyContent Wanted, KeyContent Held);
}
