using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>A key with its value in the RDB format. The value is empty if the key does not exist, and the expiry time
/// is 0 if there is none.</summary>
internal sealed record RdbRecord(KvBytes Key, RdbType Type, ReadOnlyMemory<byte> Value, long ExpireAtMs)
{
    public const int StringBytesMax = 512 << 20;

    public ulong Database { get; init; }

    public string Name => $"'{RespErrorText.Show(Key.Span)}'";

    /// <summary>Takes the reply of DUMP.</summary>
    public static RdbRecord OfDump(KvBytes key, RespReply dump, long expireAtMs) =>
        dump.Bytes.Length <= DumpFormat.TailBytes ? new(key, default, default, 0)
            : new(key, (RdbType)dump.Bytes.Span[0], dump.Bytes[1..^DumpFormat.TailBytes], Math.Max(0, expireAtMs));

    public bool ExistsAt(long nowMs) => !Value.IsEmpty && (ExpireAtMs == 0 || ExpireAtMs > nowMs);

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

    /// <summary>Completes "keys ..." with the reason why this one cannot be imported, or returns null.</summary>
    public string? Obstacle() =>
        Type == RdbType.Module ? $"of the module type {ModuleName(new RdbReader(Value.Span).ReadLength())}"
        : !Enum.IsDefined(Type) ? $"of the unknown RDB type {(byte)Type}"
        : Key.Length > ShardCommands.KeyBytesMax ? $"with names of more than {ShardCommands.KeyBytesMax} bytes"
        : Value.Length > ShardCommands.ElementBytesMax / RdbReader.ExpansionMax && Visit(new SizeCheck()).IsTooLarge
            ? $"with an element of more than {ShardCommands.ElementBytesMax >> 20} MiB"
        : null;

    /// <summary>A module type's ID consists of nine characters of six bits each, and a version.</summary>
    public static string ModuleName(ulong id) => string.Concat(Enumerable.Range(1, 9).Select(place =>
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"[(int)(id >> (64 - (6 * place))) & 63]));

    private sealed class SizeCheck : RdbVisitor
    {
        public bool IsTooLarge { get; private set; }

        public override void OnElement(ReadOnlySpan<byte> element) => Check(element.Length);

        public override void OnScored(ReadOnlySpan<byte> member, double score) => Check(member.Length);

        public override void OnField(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expireAtMs) =>
            Check(name.Length + value.Length);

        private void Check(int bytes) => IsTooLarge |= bytes > ShardCommands.ElementBytesMax;
    }
}
