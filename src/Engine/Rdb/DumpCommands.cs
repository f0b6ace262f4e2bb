using ShardStore.Resp;
using ShardStore.Storage;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>Values in the form in which Redis moves them from server to server.</summary>
internal static class DumpCommands
{
    private const int RecordsBytes = 256 << 10;
    private const byte ExpiryOpcode = 0xFC;

    public static CommandSpec[] All =>
    [
        new("dump", 2, CommandFlags.ReadOnly | CommandFlags.Metered, "Serialize a value for RESTORE")
            { Keys = [Key(1, KeyPermissions.Read)], OnKeys = Dump, Level = 1 },
        // Nodes of release 1.5.0 send this during an upgrade.
        new("shardstore.records", -2, CommandFlags.ReadOnly | CommandFlags.Metered | CommandFlags.Internal)
            { Keys = [KeysFrom(1, KeyPermissions.Read)], OnKeys = DumpRecords, Level = Features.NewerCommands.Level },
        Restoring("restore", "Create a key from a DUMP payload") with { Level = 1 },
        Restoring("restore-asking", "Create a key from a DUMP payload, as sent by MIGRATE from a Redis Cluster") with
            { Level = CommandLevel.Release12 },
    ];

    /// <summary>Replaces the key, unless the value has expired.</summary>
    public static void RestoreValue(
        ShardContext context, ReadOnlySpan<byte> key, RdbType encoding, RdbReader reader, long expireAtMs)
    {
        if (encoding == RdbType.String)
            RestoreString(context, key, reader, expireAtMs);
        else
            RestoreCollection(context, key, encoding, reader, expireAtMs);
    }

    private static CommandSpec Restoring(string name, string summary) =>
        new(name, -4, CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Metered, summary)
        {
            Keys = [Key(1, KeyPermissions.Write)],
            OnShard = Restore,
            Categories = CommandCategories.Dangerous,
        };

    private static void Dump(ReadContext context, ArgumentList arguments)
    {
        if (!context.Keys.TryRead(arguments[1], ValueRange.All))
            context.Reply.WriteNull();
        else
            context.Reply.WriteBulk(DumpLastRead(context, arguments[1]));
    }

    private static ReadOnlySpan<byte> DumpLastRead(ReadContext context, ReadOnlySpan<byte> key)
    {
        CommandException.ThrowIf(context.Keys.Record.Type == KeyType.Unfinished, RespErrorText.WrongType);
        if (!context.Keys.Record.IsString)
            return new CollectionDump(context, context.OpenLastRead(key)).Write();
        var value = StringValue.OfLastRead(context, key);
        // The payload is a second copy of what has been put together from the pages.
        if (value.Paged is not null)
            context.HoldBuffer(value.Length);
        return DumpFormat.OfString(value.ReadAll());
    }

    /// <summary>Replies with the part of an RDB file for each key, which is empty if the key does not exist. It leaves
    /// out the remaining keys once the reply is large.</summary>
    internal static void DumpRecords(ReadContext context, ArgumentList arguments)
    {
        var (reply, start, count, record) = (context.Reply, context.Reply.Length, 0, context.Keys.Record);
        while (count + 1 < arguments.Count && reply.Length - start < RecordsBytes)
        {
            var key = arguments[++count];
            if (!context.Keys.TryRead(key, ValueRange.All) || record.Type == KeyType.Unfinished)
            {
                reply.WriteBulk(""u8);
                continue;
            }
            context.Hold(record.Length);
            var dump = DumpLastRead(context, key);
            context.CloseCollections();
            var head = new RdbWriter();
            if (record.ExpireAtMs != 0)
            {
                head.WriteByte(ExpiryOpcode);
                head.WriteInt64(record.ExpireAtMs);
            }
            head.WriteByte(dump[0]);
            head.WriteString(key);
            var value = dump[1..^DumpFormat.TailBytes];
            if (dump[0] == (byte)RdbType.String && RdbWriter.IsSparse(value))
            {
                head.WriteValue(RdbType.String, value);
                value = default;
            }
            reply.WriteBulkHeader(head.Written.Length + value.Length);
            reply.WriteRaw(head.Written);
            reply.WriteRaw(value);
            reply.WriteRaw("\r\n"u8);
        }
        reply.InsertArrayHeader(start, count);
    }

    /// <summary>RESTORE key ttl payload [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency].</summary>
    private static void Restore(ShardContext context, ArgumentList arguments)
    {
        var error = TryParse(arguments, out var replaces, out var isAbsolute);
        var exists = error is null && context.Keys.TryRead(arguments[1]);
        if (exists && !replaces)
            error = "BUSYKEY Target key name already exists.";
        long expireAtMs = 0;
        if (error is null && !Token.TryInteger(arguments[2], out expireAtMs))
            error = RespErrorText.NotAnInteger;
        if (error is null && expireAtMs < 0)
            error = "ERR Invalid TTL value, must be >= 0";
        if (expireAtMs > 0 && !isAbsolute && error is null
            && !ExpiryTime.TryAbsolute(expireAtMs, ExpiryUnit.Milliseconds, context.NowMs, out expireAtMs))
            error = RespErrorText.InvalidExpire("restore");
        if (error is not null)
            throw new CommandException(error);
        var reader = DumpFormat.Open(arguments[3], context.ValueBytesMax, context);
        SkipMetadata(context, ref reader);
        RdbReader.Require(reader.Rest.Length >= 2);
        var encoding = (RdbType)reader.ReadByte();
        RestoreValue(context, arguments[1], encoding, reader, expireAtMs);
        if (exists && context.Keys.IsExpired(expireAtMs))
            context.Keys.Delete(arguments[1]);
        if (exists || !context.Keys.IsExpired(expireAtMs))
            context.NotifyGeneric(context.Keys.IsExpired(expireAtMs) ? "del"u8 : "restore"u8, arguments[1]);
        context.Reply.WriteOk();
    }

    /// <summary>Does what Redis does if it lacks the module.</summary>
    private static void SkipMetadata(ShardContext context, ref RdbReader reader)
    {
        if (reader.Rest is not [KeyMetadata.Opcode, ..] || !Features.NewerDumps.IsEnabledAt(context.Level))
            return;
        reader.ReadByte();
        if (KeyMetadata.Skip(ref reader) is { } name)
            throw new CommandException($"{RdbReader.BadFormat}: the key has metadata that requires the module {name}");
    }

    private static void RestoreString(ShardContext context, ReadOnlySpan<byte> key, RdbReader reader, long expireAtMs)
    {
        var value = reader.ReadString();
        RdbReader.Require(reader.Rest.IsEmpty);
        CommandException.ThrowIf(value.Length > context.ValueBytesMax, RespErrorText.StringTooLong);
        if (!context.Keys.IsExpired(expireAtMs))
            context.Keys.Replace(key, value, expireAtMs);
    }

    private static void RestoreCollection(
        ShardContext context, ReadOnlySpan<byte> key, RdbType encoding, RdbReader reader, long expireAtMs)
    {
        // Earlier releases may store this reply in a session, so its text must not change.
        if (context.Level < CommandLevel.Release12)
            throw new CommandException("ERR Bad data format: only strings can be restored here");
        var isModule = encoding == RdbType.Module && Features.Json.IsEnabledAt(context.Level);
        var collection = context.Create(
            key, (isModule ? RdbModules.TypeOf(reader.Rest, context.Level) : null) ?? RdbValueParser.TypeOf(encoding));
        try
        {
            if (isModule)
                RdbModules.Read(ref reader, new CollectionLoader(context, collection));
            else
                new RdbValueParser(encoding, new CollectionLoader(context, collection)).Read(ref reader);
            RdbReader.Require(reader.Rest.IsEmpty && (collection.Count > 0 || collection.Type == KeyType.Stream));
        }
        catch (CommandException)
        {
            collection.Abandon(key);
            throw;
        }
        if (context.Keys.IsExpired(collection.ExpireAtMs = expireAtMs))
        {
            collection.Abandon(key);
            return;
        }
        context.Keys.Delete(key);
        collection.Save(key, []);
    }

    /// <summary>How often and when a key was used is not kept here: checked, and left out.</summary>
    private static string? TryParse(ArgumentList arguments, out bool replaces, out bool isAbsolute)
    {
        (replaces, isAbsolute) = (false, false);
        for (var i = 4; i < arguments.Count; i++)
        {
            var isIdle = Token.Is(arguments[i], "IDLETIME"u8) && i + 1 < arguments.Count;
            if (Token.Is(arguments[i], "REPLACE"u8))
                replaces = true;
            else if (Token.Is(arguments[i], "ABSTTL"u8))
                isAbsolute = true;
            else if (!isIdle && !(Token.Is(arguments[i], "FREQ"u8) && i + 1 < arguments.Count))
                return RespErrorText.Syntax;
            else if (!Token.TryInteger(arguments[++i], out var number))
                return RespErrorText.NotAnInteger;
            else if (isIdle && number < 0)
                return "ERR Invalid IDLETIME value, must be >= 0";
            else if (!isIdle && number is < 0 or > 255)
                return "ERR Invalid FREQ value, must be >= 0 and <= 255";
        }
        return null;
    }
}
