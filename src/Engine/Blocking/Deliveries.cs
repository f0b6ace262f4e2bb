using System.Buffers.Binary;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Keeps the elements of a blocking pop until the client's node confirms that it has delivered them. They are
/// put back if that node asks for it, or if their record expires because the node has failed.
/// <code>
/// key:    slot:2 id:8
/// value:  format:1 type:1 origin:1 expiry-of-the-key:8 generation:8 reply
/// origin: twice the database, plus 1 for the back of a list
/// </code>Format 1 has no generation, so <see cref="PendingPops"/> cannot cancel it.</summary>
public static class Deliveries
{
    /// <summary>How long a node has to confirm a delivery. The leader extends it by the shard's outages.</summary>
    public const long TimeoutMs = 20_000;

    private const CommandFlags Flags = CommandFlags.Write | CommandFlags.Internal;
    private const int PopAt = 2;
    private const byte FirstFormat = 1;
    private const byte Format = 2;
    private const int KeyBytes = 10;
    private const int GenerationAt = 11;

    /// <summary>Is followed by an ID that is unique in the cluster, and by the pop.</summary>
    public static ReadOnlySpan<byte> DeliverName => "shardstore.deliver"u8;

    /// <summary>Is followed by the key that was popped from, and by the ID.</summary>
    public static ReadOnlySpan<byte> ConfirmName => "shardstore.confirm"u8;

    /// <inheritdoc cref="ConfirmName"/>
    public static ReadOnlySpan<byte> RequeueName => "shardstore.requeue"u8;

    internal static CommandSpec[] All =>
    [
        new("shardstore.deliver", -5, Flags) { InnerAt = PopAt, OnShard = Deliver, Level = CommandLevel.Release12 },
        Settlement("shardstore.confirm", isDelivered: true),
        Settlement("shardstore.requeue", isDelivered: false),
    ];

    /// <summary>The reply of every pop is an array that begins with the key.</summary>
    public static ReadOnlySpan<byte> KeyIn(ReadOnlySpan<byte> reply)
    {
        var bulk = reply[(reply.IndexOf((byte)'$') + 1)..];
        var digits = bulk.IndexOf((byte)'\r');
        return bulk.Slice(digits + 2, (int)Token.Integer(bulk[..digits]));
    }

    internal static ReadOnlySpan<byte> KeyOfRecord(ReadOnlySpan<byte> record) =>
        KeyIn(record[HeadBytesOf(record[0])..]);

    internal static int SlotOf(ReadOnlySpan<byte> recordKey) => BinaryPrimitives.ReadUInt16BigEndian(recordKey);

    /// <summary>Stores a new record, and fills in its generation. A transaction across shards leaves that to the shard.
    /// </summary>
    internal static void Store(Keyspace keys, ReadOnlySpan<byte> recordKey, Span<byte> record, long expireAtMs)
    {
        if (record[0] != FirstFormat && keys.Transaction is null)
        {
            if (keys.Buffer.TryRead(KeySpace.Delivery, recordKey, keys.Record))
                Remove(keys, recordKey, keys.Record.Value);
            using var selection = keys.Select(record[2] >> 1);
            var id = BinaryPrimitives.ReadUInt64BigEndian(recordKey[2..]);
            var generation = PendingPops.Add(keys, KeyOfRecord(record), id);
            BinaryPrimitives.WriteUInt64LittleEndian(record[GenerationAt..], generation);
        }
        keys.PutRecord(KeySpace.Delivery, recordKey, record, expireAtMs);
    }

    /// <summary>Puts back the elements of the record that was read last, and deletes it. They are dropped if their key
    /// has been deleted, would have expired by now, or has been given another type.</summary>
    internal static void Requeue(ShardContext context, ReadOnlySpan<byte> recordKey)
    {
        var keys = context.Keys;
        keys.Budget.Charge(keys.Record.Value.Length);
        var record = keys.Record.Value.ToArray();
        if (!Remove(keys, recordKey, record))
            return;
        var (type, expireAtMs) = ((KeyType)record[1], BinaryPrimitives.ReadInt64LittleEndian(record.AsSpan(3)));
        var key = KeyOfRecord(record);
        using var selection = keys.Select(record[2] >> 1);
        if (keys.TryRead(key) ? keys.Record.Type != type : keys.IsExpired(expireAtMs))
            return;
        var collection = context.Open(key, type);
        if (!collection.Exists)
            collection.ExpireAtMs = expireAtMs;
        var elements = ElementsIn(record);
        if (type == KeyType.List)
            Push(collection, key, record, elements, isRight: (record[2] & 1) != 0);
        else
            Add(new ScoredMembers(collection), key, record, elements);
    }

    /// <summary>Lets the unconfirmed elements share the fate of their database. Returns true if any remain in the
    /// shard.</summary>
    internal static bool Follow(Keyspace keys, DatabaseChange change)
    {
        var (stored, anyRemain) = (new RecordBuffer(), false);
        var found = FoundRecords.In(keys.Store, KeySpace.Delivery)
            .ToLookup(static each => PendingPops.IsKey(each.Key), static each => each.Key);
        PendingPops.Follow(keys, found[true], change);
        foreach (var recordKey in found[false])
        {
            keys.Buffer.TryRead(KeySpace.Delivery, recordKey, stored);
            var database = change.PartnerOf(stored.Value[2] >> 1);
            anyRemain |= database != DatabaseChange.None;
            if (database == DatabaseChange.None)
            {
                keys.DeleteRecord(KeySpace.Delivery, recordKey);
            }
            else if (database != stored.Value[2] >> 1)
            {
                var record = stored.Value.ToArray();
                record[2] = Origin(database, isBack: (record[2] & 1) != 0);
                keys.PutRecord(KeySpace.Delivery, recordKey, record, stored.ExpireAtMs);
            }
        }
        return anyRemain;
    }

    private static int HeadBytesOf(byte format) => format == FirstFormat ? GenerationAt : GenerationAt + sizeof(ulong);

    /// <summary>Deletes a record, and returns false if its delivery had been canceled.</summary>
    private static bool Remove(Keyspace keys, ReadOnlySpan<byte> recordKey, ReadOnlySpan<byte> record)
    {
        keys.DeleteRecord(KeySpace.Delivery, recordKey);
        using var selection = keys.Select(record[2] >> 1);
        return record[0] == FirstFormat || PendingPops.TryRemove(
            keys, KeyOfRecord(record), BinaryPrimitives.ReadUInt64LittleEndian(record[GenerationAt..]));
    }

    private static byte Origin(int database, bool isBack) => (byte)((database << 1) | (isBack ? 1 : 0));

    private static CommandSpec Settlement(string name, bool isDelivered) => new(name, 3, Flags | CommandFlags.Metered)
    {
        Keys = [KeySpec.Key(1, KeyPermissions.Write)],
        OnShard = (context, arguments) => Settle(context, arguments, isDelivered),
        Level = CommandLevel.Release12,
    };

    private static void Deliver(ShardContext context, ArgumentList arguments)
    {
        var pop = arguments.Slice(PopAt);
        var command = (BlockingCommand)ShardCommands.Table.Resolve(pop)!;
        var plan = command.Plan(pop)!.Value;
        var expireAtMs = ExpiryOfFirst(context, pop.Slice(plan.FirstKey, plan.KeyCount));
        var start = context.Reply.Length;
        context.KeepReply(OnceCommand.KeptElementsBytesMax);
        CommandExecutor.Execute(command, context, pop);
        if (context.Reply.IsDropped)
            return;
        var reply = context.Reply.Written[start..];
        if (reply[0] == '-' || BlockingCommand.IsEmpty(reply) || reply.Length > OnceCommand.KeptElementsBytesMax)
            return;
        var recordKey = RecordKey(KeyIn(reply), arguments[1], stackalloc byte[KeyBytes]);
        var format = Features.CanceledPops.IsEnabledAt(context.Level) ? Format : FirstFormat;
        var record = context.Scratch(HeadBytesOf(format) + reply.Length);
        (record[0], record[1]) = (format, (byte)plan.Type);
        record[2] = Origin(context.Keys.Database, plan.PopsFromBack == true);
        BinaryPrimitives.WriteInt64LittleEndian(record[3..], expireAtMs);
        record[GenerationAt..HeadBytesOf(format)].Clear();
        reply.CopyTo(record[HeadBytesOf(format)..]);
        Store(context.Keys, recordKey, record, context.NowMs + TimeoutMs);
    }

    private static void Settle(ShardContext context, ArgumentList arguments, bool isDelivered)
    {
        var recordKey = RecordKey(arguments[1], arguments[2], stackalloc byte[KeyBytes]);
        var exists = context.Keys.Buffer.TryRead(KeySpace.Delivery, recordKey, context.Keys.Record);
        if (exists && isDelivered)
            Remove(context.Keys, recordKey, context.Keys.Record.Value);
        else if (exists)
            Requeue(context, recordKey);
        context.Reply.WriteOk();
    }

    private static long ExpiryOfFirst(ShardContext context, ArgumentList keys)
    {
        for (var i = 0; i < keys.Count; i++)
        {
            if (context.Keys.TryRead(keys[i]))
                return context.Keys.Record.ExpireAtMs;
        }
        return 0;
    }

    private static Span<byte> RecordKey(ReadOnlySpan<byte> key, ReadOnlySpan<byte> id, Span<byte> into)
    {
        BinaryPrimitives.WriteUInt16BigEndian(into, (ushort)HashSlot.Of(key));
        BinaryPrimitives.WriteInt64BigEndian(into[2..], Token.Integer(id));
        return into;
    }

    private static void Push(Collection list, ReadOnlySpan<byte> key, byte[] record, List<Range> elements, bool isRight)
    {
        for (var i = elements.Count - 1; i >= 0; i--)
            list.Elements.InsertAt(isRight ? list.Count : 0, record.AsSpan(elements[i]));
        list.Save(key, QueueCommands.PushEvent(isRight));
    }

    /// <summary>A member that has been added again keeps its newer score.</summary>
    private static void Add(ScoredMembers members, ReadOnlySpan<byte> key, byte[] record, List<Range> membersAndScores)
    {
        for (var i = 0; i < membersAndScores.Count; i += 2)
        {
            var member = record.AsSpan(membersAndScores[i]);
            if (members.ScoreOf(member) is null)
                members.Set(member, Score.Parse(record.AsSpan(membersAndScores[i + 1]), CommandLevel.Release12));
        }
        members.Collection.Save(key, "zadd"u8);
    }

    /// <summary>Finds the strings and scores that follow the key in a record's reply. Parsing it into objects would
    /// take many times its size.</summary>
    private static List<Range> ElementsIn(ReadOnlySpan<byte> record)
    {
        List<Range> elements = [];
        for (var at = HeadBytesOf(record[0]); at < record.Length;)
        {
            var (type, line) = (record[at], (at + 1)..(at + record[at..].IndexOf((byte)'\r')));
            at = line.End.Value + 2;
            if (type == ',')
                elements.Add(line);
            if (type != '$')
                continue;
            var end = at + (int)Token.Integer(record[line]);
            elements.Add(at..end);
            at = end + 2;
        }
        elements.RemoveAt(0);
        return elements;
    }
}
