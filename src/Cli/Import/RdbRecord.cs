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

    public string Name => $"'{RespErrorText.Show(Key.Span)}'";

    /// <summary>Takes the reply of DUMP.</summary>
    public static RdbRecord OfDump(KvBytes key, RespReply dump, long expireAtMs) =>
        dump.Bytes.Length <= DumpFormat.TailBytes ? new(key, default, default, 0)
            : new(key, (RdbType)dump.Bytes.Span[0], dump.Bytes[1..^DumpFormat.TailBytes], Math.Max(0, expireAtMs));

    /// <summary>Like Redis when it loads a file, this ignores a collection without elements.</summary>
    public bool ExistsAt(long nowMs) => !Value.IsEmpty && (Type == RdbType.String || Value.Span is not [0])
        && (ExpireAtMs == 0 || ExpireAtMs > nowMs);

    public byte[] ToDump()
    {
        var payload = new RdbWriter(1 + Value.Length + (2 * DumpFormat.TailBytes));
        payload.WriteByte((byte)Type);
        payload.WriteRaw(Value.Span);
        return DumpFormat.Finish(payload, DumpFormat.Redis74).ToArray();
    }

    public T Visit<T>(T visitor) where T : RdbVisitor
    {
        var reader = new RdbReader(Value.Span, StringBytesMax);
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
        Type == RdbType.Module ? $"of the module type {ModuleName(new RdbReader(Value.Span).ReadLength())}"
        : !Enum.IsDefined(Type) ? $"of the unknown RDB type {(byte)Type}"
        : Key.Length > ShardCommands.KeyBytesMax ? $"with names of more than {ShardCommands.KeyBytesMax} bytes"
        : Type == RdbType.String && Value.Length > StringBytesMax && Size().TotalBytes > StringBytesMax
            ? $"with a value of more than {StringBytesMax >> 20} MiB"
        : Type != RdbType.String && MayExpandTo(ShardCommands.ElementBytesMax)
            && Size().LargestBytes + Key.Length + OtherWordsBytes > ShardCommands.ElementBytesMax
            ? $"with an element of more than {ShardCommands.ElementBytesMax >> 20} MiB"
        : Type == RdbType.ValkeyExpiringHash && Visit(new FieldTimes()).LatestMs > ShardCommands.FieldExpireAtMsMax
            ? $"with a field that expires after {ShardCommands.FieldExpireAtMsMax} (Unix time in milliseconds)"
        : null;

    /// <summary>A module type's ID consists of nine characters of six bits each, and a version.</summary>
    public static string ModuleName(ulong id) => string.Concat(Enumerable.Range(1, 9).Select(place =>
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"[(int)(id >> (64 - (6 * place))) & 63]));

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
