using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>A key with its value in the RDB format. The value is empty if the key does not exist, and the expiry time
/// is 0 if there is none.</summary>
internal sealed record RdbRecord(KvBytes Key, RdbType Type, ReadOnlyMemory<byte> Value, long ExpireAtMs)
{
    public const int StringBytesMax = 512 << 20;

    /// <summary>The limit on an element applies to the whole command that adds it.</summary>
    private const int OtherWordsBytes = 64;

    public ulong Database { get; init; }

    /// <summary>The class of metadata that a module has attached to the key and does not allow ignoring.</summary>
    public string? RequiredMetadata { get; init; }

    /// <summary>The source was still receiving the key's slot from another node, which has the valid data.</summary>
    public bool IsBeingMigrated { get; init; }

    /// <summary>Describes what is lost if the key is imported, or returns null.</summary>
    public string? Loss => RequiredMetadata is null ? null : $"the key metadata of the module {RequiredMetadata}";

    public string Name => $"'{RespErrorText.Show(Key.Span)}'";

    /// <summary>The record must have no <see cref="Obstacle"/>.</summary>
    public KeyType KeyType =>
        (Type == RdbType.Module ? RdbModules.TypeOf(Value.Span) : null) ?? RdbValueParser.TypeOf(Type);

    /// <summary>Takes the reply of DUMP.</summary>
    public static RdbRecord OfDump(KvBytes key, RespReply dump, long expireAtMs)
    {
        if (dump.Bytes.Length <= DumpFormat.TailBytes)
            return new(key, default, default, 0);
        var payload = dump.Bytes[..^DumpFormat.TailBytes];
        var reader = new RdbReader(payload.Span, StringBytesMax);
        var (type, metadata) = (reader.ReadByte(), (string?)null);
        if (type == KeyMetadata.Opcode)
            (metadata, type) = (KeyMetadata.Skip(ref reader), reader.ReadByte());
        return new(key, (RdbType)type, payload[^reader.Rest.Length..], Math.Max(0, expireAtMs))
        {
            RequiredMetadata = metadata,
        };
    }

    /// <summary>Binary JSON becomes text, whose size is known, and which a cluster accepts during an upgrade too.
    /// </summary>
    public RdbRecord WithTextJson() =>
        Type == RdbType.Module && !Value.IsEmpty && RdbModules.ToTextEncoding(Value.Span, StringBytesMax) is { } text
            ? this with { Value = text } : this;

    /// <summary>Like Redis when it loads a file, this ignores a collection without elements.</summary>
    public bool ExistsAt(long nowMs) => !Value.IsEmpty && (Type == RdbType.String || Value.Span is not [0])
        && (ExpireAtMs == 0 || ExpireAtMs > nowMs);

    public T Visit<T>(T visitor) where T : RdbVisitor
    {
        var reader = new RdbReader(Value.Span, StringBytesMax);
        if (Type == RdbType.Module)
            RdbModules.Read(ref reader, visitor);
        else
            new RdbValueParser(Type, visitor).Read(ref reader);
        return visitor;
    }

    public ValueSize Size() => Visit(new ValueSize());

    /// <summary>A quick test that saves decompressing small values.</summary>
    public bool MayExpandTo(long bytes) => Value.Length > bytes / RdbReader.ExpansionMax;

    public Expiry ReadExpiry() => new(ExpireAtMs == 0 ? Expiry.Never : ExpireAtMs,
        Type is RdbType.ExpiringHash or RdbType.ExpiringHashListpack or RdbType.ValkeyExpiringHash
            ? Visit(new FieldTimes()).EarliestMs : Expiry.Never);

    /// <summary>Completes "keys ..." with the reason why this one cannot be imported, or returns null.</summary>
    public string? Obstacle() =>
        IsBeingMigrated ? "in slots that the source was still receiving from another node"
        : Type == RdbType.Module && ModuleObstacle() is { } obstacle ? obstacle
        : Type != RdbType.String && !Enum.IsDefined(Type) ? $"of the unknown RDB type {(byte)Type}"
        : Key.Length > ShardCommands.KeyBytesMax ? $"with names of more than {ShardCommands.KeyBytesMax} bytes"
        : Type == RdbType.String && Value.Length > StringBytesMax && Size().TotalBytes > StringBytesMax
            ? $"with a value of more than {StringBytesMax >> 20} MiB"
        : Type is not (RdbType.String or RdbType.Module) && MayExpandTo(ShardCommands.ElementBytesMax)
            && Size().LargestBytes + Key.Length + OtherWordsBytes > ShardCommands.ElementBytesMax
            ? $"with an element of more than {ShardCommands.ElementBytesMax >> 20} MiB"
        : Type == RdbType.ValkeyExpiringHash && Visit(new FieldTimes()).LatestMs > ShardCommands.FieldExpireAtMsMax
            ? $"with a field that expires after {ShardCommands.FieldExpireAtMsMax} (Unix time in milliseconds)"
        : null;

    /// <summary>Whether it is a filter of RedisBloom or valkey-bloom.</summary>
    public bool IsFilter() => Type == RdbType.Module && ModuleName() is "MBbloom--" or "MBbloomCF" or "bloomfltr";

    private string ModuleName() => RdbModules.NameOf(new RdbReader(Value.Span).ReadLength());

    private string? ModuleObstacle()
    {
        if (RdbModules.TypeOf(Value.Span) is not { } type)
        {
            return ModuleName() != KeyType.Json.Name ? $"of the module type {ModuleName()}"
                : $"with JSON in encoding {RdbModules.EncodingOf(new RdbReader(Value.Span).ReadLength())} instead of 3 "
                    + "or 4 (copy them with JSON.GET and JSON.SET)";
        }
        try
        {
            Size();
            return null;
        }
        catch (CommandException)
        {
            return type == KeyType.BloomFilter ? "with a Bloom filter that is too large or has 32-bit hashes"
                : $"with JSON that is invalid, larger than {JsonLimits.DocumentBytesMax >> 20} MiB or deeper than "
                    + $"{JsonLimits.DepthMax} levels";
        }
    }

    private sealed class FieldTimes : RdbVisitor
    {
        public long EarliestMs { get; private set; } = Expiry.Never;
        public long LatestMs { get; private set; }

        public override void OnField(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expireAtMs)
        {
            if (expireAtMs != 0)
                (EarliestMs, LatestMs) = (Math.Min(EarliestMs, expireAtMs), Math.Max(LatestMs, expireAtMs));
        }
    }
}
