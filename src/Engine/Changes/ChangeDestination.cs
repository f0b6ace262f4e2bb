using System.Buffers;
using System.Text;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Appends the batches of the outboxes to a stream. A batch says that it has all changes of some slots after
/// one position and up to another. The stream skips what it already has, so a batch may be repeated or delayed. If the
/// stream has not come as far as the batch begins, changes were lost, whatever the cause, and it appends a resync.
/// <code>name key definition reached marks (first-slot last-slot after)* (position chunk)*</code></summary>
public static class ChangeDestination
{
    /// <summary>A batch with changes. Only a full disk refuses it, because a stream has its own limit.</summary>
    public const string AppendName = "shardstore.append";

    /// <summary>A batch without changes, which nothing refuses, so that old entries are still trimmed.</summary>
    internal const string TouchName = "shardstore.touch";

    internal const string ReadOnlyError =
        "ERR this stream was created by 'ctl changes create', and only the cluster appends to it";

    private const CommandFlags Flags = CommandFlags.Write | CommandFlags.Internal | CommandFlags.Metered;
    private const int FirstMark = 5;

    /// <summary>Each byte of a batch is read, put into a page and stored.</summary>
    private const int WorkPerByte = 3;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? t_entry;

    internal static CommandSpec[] All => Features.ChangeStreams.Gate(Row(AppendName), Row(TouchName));

    public static ReadOnlySpan<byte> NameOf(bool hasChanges) =>
        hasChanges ? "shardstore.append"u8 : "shardstore.touch"u8;

    /// <summary>A consumer may have created the stream with MKSTREAM.</summary>
    internal static bool IsUnused(StreamValue stream) => stream is { AddedCount: 0, Count: 0, Positions.Exist: false }
        && stream.LastId == StreamId.Zero;

    private static CommandSpec Row(string name) =>
        new(name, -FirstMark, Flags) { Keys = [KeySpec.Key(1, KeyPermissions.Write)], OnShard = Append };

    private static void Append(ShardContext context, ArgumentList arguments)
    {
        context.Keys.Budget.Charge(WorkPerByte * (long)arguments.Bytes.Length);
        var definition = context.Outboxes?.Find(Token.Integer(arguments[2]))
            ?? throw new CommandException("ERR its shard does not know the change stream");
        var marks = arguments.Slice(FirstMark, 3 * (int)Token.Integer(arguments[4]));
        var chunks = arguments.Slice(FirstMark + marks.Count);
        var stream = Open(context, arguments[1], definition, out var isChanged);
        var (positions, countBefore) = (stream.Positions, stream.AddedCount);
        if (!positions.BelongTo(definition))
            Adopt(stream, definition, definition.PartitionOf((int)Token.Integer(marks[0])), context.NowMs);
        var addedBytes = definition.IsResilient ? NewBytesOf(chunks, marks, positions) : chunks.Bytes.Length;
        isChanged |= StreamRetention.Trim(stream, definition, context.NowMs, addedBytes);
        for (var i = 0; i < marks.Count; i += 3)
        {
            var (first, last) = ((int)Token.Integer(marks[i]), (int)Token.Integer(marks[i + 1]));
            if (positions.Raise(first, last, (ulong)Token.Integer(marks[i + 2])))
                AppendResync(stream, context.NowMs, first, last);
        }
        for (var i = 0; i < chunks.Count; i += 2)
            AppendChunk(stream, context.NowMs, (ulong)Token.Integer(chunks[i]), chunks[i + 1]);
        var reached = (ulong)Token.Integer(arguments[3]);
        for (var i = 0; i < marks.Count; i += 3)
            isChanged |= positions.Raise((int)Token.Integer(marks[i]), (int)Token.Integer(marks[i + 1]), reached);
        if (isChanged || stream.AddedCount > countBefore)
            stream.Save(arguments[1], stream.AddedCount > countBefore ? "xadd"u8 : []);
        context.Reply.WriteOk();
    }

    private static StreamValue Open(
        ShardContext context, ReadOnlySpan<byte> key, ChangeDefinition definition, out bool isNew)
    {
        const string overwritten = "ERR the key holds another value; delete or rename it";
        CommandException.ThrowIf(context.Keys.TryRead(key) && context.Keys.Record.Type != KeyType.Stream, overwritten);
        var stream = StreamValue.Open(context, key);
        isNew = IsUnused(stream);
        if (isNew)
            stream.Positions.Start(definition);
        CommandException.ThrowIf(
            definition.IsResilient ? !stream.Positions.Exist : !stream.Positions.BelongTo(definition), overwritten);
        return stream;
    }

    /// <summary>Continues the stream of another definition, usually one that was restored from a backup.</summary>
    private static void Adopt(StreamValue stream, ChangeDefinition definition, int partition, long nowMs)
    {
        stream.Positions.Start(definition);
        AppendResync(stream, nowMs, definition.FirstSlotOf(partition), definition.FirstSlotOf(partition + 1) - 1);
    }

    /// <summary>A batch that is repeated needs no room.</summary>
    private static long NewBytesOf(ArgumentList chunks, ArgumentList marks, StreamPositions positions)
    {
        var received = positions.LowestOf((int)Token.Integer(marks[0]), (int)Token.Integer(marks[marks.Count - 2]));
        var bytes = 0L;
        for (var i = 0; i < chunks.Count; i += 2)
            bytes += (ulong)Token.Integer(chunks[i]) > received ? chunks.LengthOf(i + 1) : 0;
        return bytes;
    }

    private static void AppendChunk(StreamValue stream, long nowMs, ulong position, ReadOnlySpan<byte> chunk)
    {
        for (var changes = new FieldReader(chunk); changes.HasMore;)
        {
            var slot = (int)changes.Number();
            var fields = changes.Bytes();
            if (position <= stream.Positions.Of(slot))
                continue;
            var entry = BeginEntry(stream);
            entry.Write(fields);
            EndEntry(stream, nowMs, entry);
        }
    }

    private static void AppendResync(StreamValue stream, long nowMs, int firstSlot, int lastSlot)
    {
        var entry = BeginEntry(stream);
        ChangeFields.Add(entry, "op"u8, "resync"u8);
        ChangeFields.Add(entry, "slots"u8, Encoding.ASCII.GetBytes($"{firstSlot}-{lastSlot}"));
        EndEntry(stream, nowMs, entry);
    }

    private static ArrayBufferWriter<byte> BeginEntry(StreamValue stream)
    {
        var entry = t_entry ??= new();
        entry.ResetWrittenCount();
        ChangeFields.Add(entry, "seq"u8, stream.AddedCount + 1);
        return entry;
    }

    private static void EndEntry(StreamValue stream, long nowMs, ArrayBufferWriter<byte> entry) => stream.Append(
        new StreamId((ulong)nowMs, 0) is var id && id > stream.LastId ? id : stream.LastId.Next, entry.WrittenSpan);
}
