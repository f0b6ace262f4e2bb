using System.Buffers;
using System.Buffers.Binary;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The intents and decisions of a replica. They are stored beside the sessions, which FLUSHALL keeps, and a
/// directory record lists them because a hash index cannot. Any thread may read <see cref="All"/>.
/// <code>"txn": format epoch id*
/// "txn" id:8: an intent
/// "txn" (id + n):8: part n of its changes</code></summary>
public sealed class ShardIntents
{
    private const int FormatVersion = 1;
    private const int KeyBytes = 11;

    private volatile Intent[] _all = [];

    internal ShardIntents(IRecordReader store)
    {
        var record = new RecordBuffer();
        if (!store.TryRead(KeySpace.Session, DirectoryKey, record))
            return;
        var directory = new FieldReader(record.Value.ToArray());
        if (directory.Number() is var format and not FormatVersion)
            throw new InvalidDataException($"The intents have format {format}; this node reads {FormatVersion}.");
        for (Epoch = directory.Number(); directory.HasMore;)
        {
            var fields = Load(store, directory.Number(), record);
            _all = [.. _all, Intent.Read(ref fields)];
        }
    }

    /// <summary>Each change replaces the array.</summary>
    public Intent[] All => _all;

    /// <summary>Increases when the shard reports an unknown transaction as aborted. That transaction may still be on
    /// its way here, and must then fail to prepare.</summary>
    public long Epoch { get; private set; } = 1;

    private static ReadOnlySpan<byte> DirectoryKey => "txn"u8;

    /// <summary>The keys of sessions have other lengths.</summary>
    public static bool IsKey(ReadOnlySpan<byte> key) => key.Length == KeyBytes || key.SequenceEqual(DirectoryKey);

    public Intent? HolderOf(ReadOnlySpan<byte> key)
    {
        foreach (var intent in _all)
        {
            if (intent.Keys.Contains(key))
                return intent;
        }
        return null;
    }

    public Intent? AnyHolder() => Array.Find(_all, static intent => !intent.IsDecision);

    public bool HasHolderOtherThan(long id) => Array.Exists(_all, intent => !intent.IsDecision && intent.Id != id);

    public bool IsHeldBy(long id) => Find(id) is { IsDecision: false };

    public bool Blocks(Invocation request, long exceptId = 0)
    {
        foreach (var intent in _all)
        {
            if (!intent.IsDecision && intent.Id != exceptId
                && (intent.Id == request.Script?.AwaitedIntent || intent.Keys.Overlaps(request)))
                return true;
        }
        return false;
    }

    /// <summary>A later part needs the intent of the earlier ones, which proves that their keys have stayed locked.
    /// </summary>
    internal bool Prepare(ShardContext context, ArgumentList step)
    {
        context.Keys.Budget.Charge(step.Bytes.Length);
        var changes = new FieldReader(step[3]);
        var (claim, header) = (Claim.Of(step), Intent.ReadHeader(ref changes));
        var earlier = claim.Part > 1 ? Find(header.Id) : null;
        var isExpected = claim.Part > 1 ? earlier?.Parts.Count == claim.Part - 1
            : header.HomeEpoch == 0 || header.HomeEpoch == Epoch;
        if (!isExpected || !ReadValidation.Holds(context, step, locks: true, earlier))
            return false;
        var keys = step.Slice(TransactionStep.FirstKey);
        var record = BeginRecord(
            isDecision: false, claim, earlier is null ? keys : AddKeys(context.Keys, earlier, keys));
        header.WriteHeader(record);
        if (claim.Part == 0)
        {
            record.Write(changes.Rest);
        }
        else
        {
            var bytes = (earlier?.Parts.Bytes ?? 0) + changes.Rest.Length;
            new IntentParts(claim.Part, bytes, claim.IsLastPart).WriteTo(record);
            context.Keys.PutSession(KeyOf(header.Id + claim.Part), changes.Rest, expireAtMs: 0);
        }
        Save(context.Keys, header.Id, record.WrittenSpan, Epoch);
        return true;
    }

    internal bool Commit(Keyspace keys, long id)
    {
        if (Find(id) is not { IsDecision: false } intent)
            return Find(id) is not null;
        // Only a forced recovery can lose the last parts of a committed transaction.
        if (!intent.Parts.IsComplete)
            return Abort(keys, id);
        keys.Budget.Charge(intent.Bytes);
        Intent.Apply(LoadChanges(keys, intent), keys);
        DeleteParts(keys, intent);
        var decision = BeginRecord(isDecision: true, new Claim { HoldMs = intent.HoldMs }, keys: default);
        intent.WriteHeader(decision);
        Save(keys, id, intent.Participants.Length > 0 ? decision.WrittenSpan : [], Epoch);
        return true;
    }

    /// <summary>Returns true if it is too late, because the transaction is committed.</summary>
    internal bool Abort(Keyspace keys, long id)
    {
        if (Find(id) is { IsDecision: true })
            return true;
        DeleteParts(keys, Find(id));
        Save(keys, id, [], Find(id) is null ? Epoch + 1 : Epoch);
        return false;
    }

    internal bool Forget(Keyspace keys, long id)
    {
        if (Find(id) is { IsDecision: true })
            Save(keys, id, [], Epoch);
        return true;
    }

    private static byte[] KeyOf(long id)
    {
        var key = new byte[KeyBytes];
        DirectoryKey.CopyTo(key);
        BinaryPrimitives.WriteInt64LittleEndian(key.AsSpan(DirectoryKey.Length), id);
        return key;
    }

    private static FieldReader Load(IRecordReader store, long id, RecordBuffer into) =>
        store.TryRead(KeySpace.Session, KeyOf(id), into)
            ? new FieldReader(into.Value)
            : throw new StorageCorruptException($"transaction {id}", 0, "an intent, found none");

    private static FieldReader LoadChanges(Keyspace keys, Intent intent)
    {
        if (intent.Parts.Count == 0)
        {
            var record = Load(keys.Buffer, intent.Id, keys.Record);
            Intent.Read(ref record);
            return record;
        }
        var changes = new ArrayBufferWriter<byte>(1 + intent.Parts.Bytes);
        for (var part = 1; part <= intent.Parts.Count; part++)
            changes.Write(Load(keys.Buffer, intent.Id + part, keys.Record).Rest);
        return new FieldReader(changes.WrittenSpan);
    }

    private static void DeleteParts(Keyspace keys, Intent? intent)
    {
        for (var part = 1; part <= intent?.Parts.Count; part++)
            keys.DeleteRecord(KeySpace.Session, KeyOf(intent.Id + part));
    }

    /// <summary>Returns the keys of an intent in their stored order, followed by those of the others that are new.
    /// </summary>
    private static ArgumentList AddKeys(Keyspace keys, Intent intent, ArgumentList others)
    {
        var all = new RespArguments();
        var record = Load(keys.Buffer, intent.Id, keys.Record);
        keys.Budget.Charge(record.Length);
        Intent.ReadKeys(record, all);
        for (var i = 0; i < others.Count; i++)
        {
            if (!intent.Keys.Contains(others[i]))
                all.Add(others[i]);
        }
        return all.List;
    }

    private static ArrayBufferWriter<byte> BeginRecord(bool isDecision, Claim claim, ArgumentList keys)
    {
        var record = new ArrayBufferWriter<byte>();
        record.Flag(isDecision);
        record.Number(claim.HoldMs);
        record.Flag(claim.HasAllKeys);
        record.Number(keys.Count);
        for (var i = 0; i < keys.Count; i++)
            record.Bytes(keys[i]);
        return record;
    }

    private Intent? Find(long id) => Array.Find(_all, intent => intent.Id == id);

    /// <summary>An empty record deletes the intent. The writes may exceed their budget and be rolled back, so the state
    /// in memory changes last.</summary>
    private void Save(Keyspace keys, long id, ReadOnlySpan<byte> record, long epoch)
    {
        var all = Array.FindAll(_all, intent => intent.Id != id);
        if (record.IsEmpty)
        {
            keys.DeleteRecord(KeySpace.Session, KeyOf(id));
        }
        else
        {
            var fields = new FieldReader(record);
            all = [.. all, Intent.Read(ref fields)];
            keys.PutSession(KeyOf(id), record, expireAtMs: 0);
        }
        var directory = new ArrayBufferWriter<byte>(Varint.BytesMax * (2 + all.Length));
        directory.Number(FormatVersion);
        directory.Number(epoch);
        foreach (var intent in all)
            directory.Number(intent.Id);
        keys.PutSession(DirectoryKey, directory.WrittenSpan, expireAtMs: 0);
        (_all, Epoch) = (all, epoch);
    }
}
