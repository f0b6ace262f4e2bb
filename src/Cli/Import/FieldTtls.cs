using ShardStore.Engine;

namespace ShardStore.Cli.Import;

internal enum RdbFormat
{
    Redis,
    Valkey,
}

/// <summary>Redis and Valkey encode a hash whose fields have TTLs differently, and their older releases not at all.
/// </summary>
internal static class FieldTtls
{
    /// <summary>The RDB version of Valkey 9.</summary>
    public const ushort Valkey9 = 80;

    /// <summary>Returns any other record as it is.</summary>
    public static RdbRecord Convert(RdbRecord record, RdbFormat format, bool dropsTtls, long nowMs)
    {
        if (record.Type != RdbType.ExpiringHash || !(dropsTtls || format == RdbFormat.Valkey))
            return record;
        var type = dropsTtls ? RdbType.Hash : RdbType.ValkeyExpiringHash;
        return record with { Type = type, Value = record.Visit(new HashWriter(type, nowMs)).Encode() };
    }

    private sealed class HashWriter(RdbType type, long nowMs) : RdbVisitor
    {
        private readonly RdbWriter _fields = new();
        private ulong _count;

        public override void OnField(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expireAtMs)
        {
            if (expireAtMs != 0 && expireAtMs <= nowMs)
                return;
            _fields.WriteString(name);
            _fields.WriteString(value);
            if (type == RdbType.ValkeyExpiringHash)
                _fields.WriteInt64(expireAtMs == 0 ? -1 : expireAtMs);
            _count++;
        }

        public byte[] Encode()
        {
            var count = new RdbWriter();
            count.WriteLength(_count);
            return _count == 0 ? [] : [.. count.Written, .. _fields.Written];
        }
    }
}
