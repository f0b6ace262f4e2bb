using System.Buffers;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>A shard's promise to apply its part of a transaction if the home shard commits it. Its keys are locked
/// until then. After the commit, the home keeps the header as its decision.
/// <code>record: is-decision hold-ms has-all-keys [key] header (change* | parts count bytes is-complete)
/// header: id home home-epoch [participant]
/// change: put space key value expiry tag abandoned-bytes | delete space key | clear | databases one other
///         | event database kind name key</code>
/// </summary>
/// <param name="Id">Is unique for each attempt.</param>
/// <param name="Home">The shard that decides.</param>
/// <param name="HomeEpoch">At the home, its <see cref="ShardIntents.Epoch"/> at the fetch. It is 0 elsewhere.</param>
/// <param name="Participants">At the home, the other shards.</param>
public sealed record Intent(long Id, int Home, long HomeEpoch, int[] Participants)
{
    internal enum Change
    {
        Put = 1,
        Delete = 2,
        Clear = 3,
        Event = 4,
        Databases = 5,

        /// <summary>Stands for all changes, which are in records of their own.</summary>
        Parts = 6,
    }

    public bool IsDecision { get; private init; }

    /// <inheritdoc cref="Claim.HoldMs"/>
    public int HoldMs { get; private init; }

    public KeySet Keys { get; private init; } = null!;

    /// <summary>The number of prepare steps so far, if the intent takes several.</summary>
    public int PartCount => Parts.Count;

    /// <summary>The size of the record and its parts.</summary>
    internal int Bytes { get; private init; }

    internal IntentParts Parts { get; private init; }

    /// <summary>Reads a record up to its changes.</summary>
    internal static Intent Read(ref FieldReader record)
    {
        var (isDecision, holdMs, keys) = (record.Flag(), (int)record.Number(), new KeySet { HasAll = record.Flag() });
        for (var left = record.Number(); left > 0; left--)
            keys.Add(record.Bytes());
        var intent = ReadHeader(ref record);
        var parts = IntentParts.Read(record);
        return intent with
        {
            IsDecision = isDecision,
            HoldMs = holdMs,
            Keys = keys,
            Bytes = record.Length + parts.Bytes,
            Parts = parts,
        };
    }

    internal static void ReadKeys(FieldReader record, RespArguments into)
    {
        _ = (record.Flag(), record.Number(), record.Flag());
        for (var left = record.Number(); left > 0; left--)
            into.Add(record.Bytes());
    }

    internal static Intent ReadHeader(ref FieldReader fields)
    {
        var intent = new Intent(fields.Number(), (int)fields.Number(), fields.Number(), new int[fields.Number()]);
        foreach (ref var participant in intent.Participants.AsSpan())
            participant = (int)fields.Number();
        return intent;
    }

    /// <summary>The records get the shard's current version, so its versions keep increasing.</summary>
    internal static void Apply(FieldReader changes, Keyspace keys)
    {
        while (changes.HasMore)
        {
            switch ((Change)changes.Number())
            {
                case Change.Put:
                    var space = (KeySpace)changes.Number();
                    var key = changes.Bytes();
                    var value = changes.Bytes();
                    var (expireAtMs, type) = (changes.Number(), (KeyType)changes.Number());
                    if (space == KeySpace.Delivery)
                        Deliveries.Store(keys, key, value.ToArray(), expireAtMs);
                    else
                        keys.PutRecord(space, key, value, expireAtMs, type);
                    if (space.Kind == KeySpace.User)
                        keys.HeadStored?.Invoke(key, value, type);
                    if (changes.Number() is > 0 and var abandonedBytes)
                        keys.Abandoned!.Add(CollectionId.OfKey(key), abandonedBytes);
                    break;
                case Change.Delete:
                    keys.DeleteRecord((KeySpace)changes.Number(), changes.Bytes());
                    break;
                case Change.Clear:
                    keys.Clear();
                    break;
                case Change.Databases:
                    keys.Change(new DatabaseChange((int)changes.Number(), (int)changes.Number()));
                    break;
                case Change.Event:
                    keys.Database = (int)changes.Number();
                    keys.Notify((KeyEventKinds)changes.Number(), changes.Bytes(), changes.Bytes());
                    break;
                case var unknown:
                    throw new InvalidDataException($"An intent contains a change of the unknown kind {unknown}.");
            }
        }
    }

    internal void WriteHeader(IBufferWriter<byte> fields)
    {
        fields.Number(Id);
        fields.Number(Home);
        fields.Number(HomeEpoch);
        fields.Number(Participants.Length);
        foreach (var participant in Participants)
            fields.Number(participant);
    }
}

/// <summary>Describes the changes of an intent that was prepared in several steps. Each step has stored a piece of
/// them, which may end in the middle of a change.</summary>
/// <param name="Count">Is 0 if the changes are in the intent's own record.</param>
/// <param name="Bytes">The total size of the pieces.</param>
/// <param name="IsComplete">The last piece has been stored.</param>
internal readonly record struct IntentParts(int Count, int Bytes, bool IsComplete)
{
    public static IntentParts Read(FieldReader changes) =>
        changes.HasMore && changes.Number() == (long)Intent.Change.Parts
            ? new((int)changes.Number(), (int)changes.Number(), changes.Flag())
            : new(Count: 0, Bytes: 0, IsComplete: true);

    public void WriteTo(IBufferWriter<byte> fields)
    {
        fields.Number((long)Intent.Change.Parts);
        fields.Number(Count);
        fields.Number(Bytes);
        fields.Flag(IsComplete);
    }
}
