using System.Buffers.Binary;
using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.CommandException;

namespace ShardStore.Engine;

/// <summary>Remembers the recent messages of each producer, so that XADD can drop duplicates. They are in the sixth
/// tree of a stream, whose keys are a tag and two big-endian numbers of 128 bits:
/// <code>
/// 0, entry ID, producer   -> message
/// 1, producer, entry ID   -> message, and its <see cref="MessageNames"/>
/// 2, producer, message    -> entry ID
/// </code>The last two counters of the stream are the limits, where 0 stands for the default.</summary>
internal readonly struct StreamProducers(Collection collection)
{
    private const byte ByAge = 0;
    private const byte ByProducer = 1;
    private const byte ByMessage = 2;
    private const int NumberBytes = 16;
    private const int DefaultLimit = 100;
    private const int SecondsMax = 86_400;
    private const int MessagesMax = 10_000;

    /// <summary>More than one, so that the expired messages disappear faster than new ones arrive.</summary>
    private const int ExpiredPerAdd = 4;

    public static CommandSpec Row => Features.NewerCommands.Gate(
        Write("xcfgset", -2, Fast, Configure, "Set how long a stream remembers the messages of its producers"))[0];

    private CountedTree Tree => collection.Tree(5);

    private long Seconds => collection.Counters[6] is > 0 and var seconds ? seconds : DefaultLimit;

    private long CountMax => collection.Counters[7] is > 0 and var count ? count : DefaultLimit;

    /// <summary>Returns the entry that the message has already created.</summary>
    public StreamId? Find(UInt128 producer, UInt128 message, long nowMs) =>
        Get(ByMessage, producer, message) is { } id && !IsExpired(id, nowMs) ? new StreamId(id) : null;

    public void Add(UInt128 producer, UInt128 message, StreamId id, long nowMs, MessageNames names)
    {
        for (var i = 0; i < ExpiredPerAdd && Tree.Count > 0 && IsExpired(NumberAt(0, 0), nowMs); i++)
            Forget(NumberAt(0, 1), NumberAt(0, 0));
        if (Get(ByMessage, producer, message) is { } expired)
            Forget(producer, expired);
        // XSETID can make a stream repeat an ID.
        Forget(producer, id.Value);
        Tree.Find(KeyOf(ByProducer, producer, 0), out var oldest);
        Tree.Find(KeyOf(ByProducer, producer, UInt128.MaxValue), out var end);
        if (end - oldest >= CountMax)
            Forget(producer, NumberAt(oldest, 1));
        Set(ByAge, id.Value, producer, message);
        Set(ByProducer, producer, id.Value, message, names);
        Set(ByMessage, producer, message, id.Value);
    }

    /// <summary>Whether a copy without this state would behave differently.</summary>
    public bool HasState(long nowMs)
    {
        Tree.Find(KeyOf(ByProducer, 0, 0), out var count);
        return (Seconds, CountMax) != (DefaultLimit, DefaultLimit)
            || (count > 0 && !IsExpired(NumberAt(count - 1, 0), nowMs));
    }

    /// <summary>Writes the two limits, each producer's messages, and two counters for XINFO that are not kept here.
    /// </summary>
    public void Dump(ReadContext context, RdbWriter payload)
    {
        List<(long Start, long End)> producers = [];
        Tree.Find(KeyOf(ByProducer, 0, 0), out var count);
        for (var rank = count; rank < 2 * count; rank = producers[^1].End)
        {
            var isLast = Tree.Find(KeyOf(ByProducer, NumberAt(rank, 0), UInt128.MaxValue), out var end);
            context.Hold(NumberBytes);
            producers.Add((rank, isLast ? end + 1 : end));
        }
        payload.WriteLength((ulong)Seconds);
        payload.WriteLength((ulong)CountMax);
        payload.WriteLength((ulong)producers.Count);
        foreach (var (start, end) in producers)
            DumpProducer(context, payload, start, end);
        payload.WriteLength((ulong)count);
        payload.WriteLength(0);
    }

    public void LoadLimits(ulong seconds, ulong count) =>
        SetLimits((long)Math.Clamp(seconds, 1, SecondsMax), (long)Math.Clamp(count, 1, MessagesMax));

    private void DumpProducer(ReadContext context, RdbWriter payload, long start, long end)
    {
        WriteName(context, payload, NumberAt(start, 0), MessageNames.Read(Tree[end - 1].Value[NumberBytes..]).Producer);
        payload.WriteLength((ulong)(end - start));
        for (var rank = start; rank < end; rank++)
        {
            var id = new StreamId(NumberAt(rank, 1));
            var value = Tree[rank].Value;
            var message = BinaryPrimitives.ReadUInt128BigEndian(value);
            WriteName(context, payload, message, MessageNames.Read(value[NumberBytes..]).Message);
            payload.WriteLength(id.Ms);
            payload.WriteLength(id.Sequence);
        }
    }

    private static void WriteName(ReadContext context, RdbWriter payload, UInt128 hash, ReadOnlySpan<byte> name)
    {
        context.Hold(name.Length + NumberBytes);
        payload.WriteString(name.IsEmpty ? MessageNames.StandInFor(hash) : name);
    }

    private static void Configure(ShardContext context, ArgumentList arguments)
    {
        var stream = StreamValue.Open(context, arguments[1]);
        ThrowIf(!stream.Exists, RespErrorText.NoSuchKey);
        ThrowIf(arguments.Count == 2, "ERR At least one parameter must be specified");
        long? seconds = null, count = null;
        for (var at = 2; at < arguments.Count; at += 2)
        {
            ThrowIf(at + 1 == arguments.Count);
            if (Token.Is(arguments[at], "IDMP-DURATION"u8))
                seconds = Limit(seconds, arguments[at + 1], "IDMP-DURATION", SecondsMax, "seconds");
            else if (Token.Is(arguments[at], "IDMP-MAXSIZE"u8))
                count = Limit(count, arguments[at + 1], "IDMP-MAXSIZE", MessagesMax, "entries");
            else
                throw new CommandException();
        }
        if (new StreamProducers(stream.Collection).SetLimits(seconds, count))
            stream.Save(arguments[1]);
        context.Reply.WriteOk();
    }

    private static long Limit(long? earlier, ReadOnlySpan<byte> text, string name, int max, string unit) =>
        earlier is not null ? throw new CommandException($"ERR {name} specified multiple times")
        : Token.Integer(text) is >= 1 and var number && number <= max ? number
        : throw new CommandException($"ERR {name} must be between 1 and {max} {unit}");

    /// <summary>As in Redis, a change forgets all messages.</summary>
    private bool SetLimits(long? seconds, long? count)
    {
        var limits = (seconds ?? Seconds, count ?? CountMax);
        if (limits == (Seconds, CountMax))
            return false;
        (collection.Counters[6], collection.Counters[7]) = limits;
        Tree.RemoveRange(0, Tree.Count);
        return true;
    }

    private bool IsExpired(UInt128 id, long nowMs) => (Int128)new StreamId(id).Ms + (1000 * Seconds) < nowMs;

    private void Forget(UInt128 producer, UInt128 id)
    {
        if (Get(ByProducer, producer, id) is not { } message)
            return;
        Tree.Remove(KeyOf(ByProducer, producer, id));
        Tree.Remove(KeyOf(ByAge, id, producer));
        Tree.Remove(KeyOf(ByMessage, producer, message));
    }

    private UInt128 NumberAt(long rank, int index) =>
        BinaryPrimitives.ReadUInt128BigEndian(Tree[rank].Key[(1 + (index * NumberBytes))..]);

    private UInt128? Get(byte tag, UInt128 first, UInt128 second) =>
        Tree.TryGet(KeyOf(tag, first, second), out var value) ? BinaryPrimitives.ReadUInt128BigEndian(value) : null;

    private void Set(byte tag, UInt128 first, UInt128 second, UInt128 number, MessageNames names = default)
    {
        Span<byte> value = stackalloc byte[NumberBytes + names.Bytes];
        names.Write(value[NumberBytes..]);
        BinaryPrimitives.WriteUInt128BigEndian(value, number);
        Tree.Set(KeyOf(tag, first, second), value);
    }

    private ReadOnlySpan<byte> KeyOf(byte tag, UInt128 first, UInt128 second)
    {
        var key = collection.KeyRoom(1 + (2 * NumberBytes));
        key[0] = tag;
        BinaryPrimitives.WriteUInt128BigEndian(key[1..], first);
        BinaryPrimitives.WriteUInt128BigEndian(key[^NumberBytes..], second);
        return key;
    }
}
