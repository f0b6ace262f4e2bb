using System.Runtime.InteropServices;
using System.Text.Json;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>A hash of a value's content that does not depend on its encoding. It leaves out the times and read counts
/// of consumer groups, which Redis does not replicate exactly. It is 0 for a key that does not exist.</summary>
internal sealed class ValueDigest(KeyType type, long nowMs) : RdbVisitor
{
    private ulong _sum;
    private long _listIndex;
    private ulong _group;
    private ulong _consumer;

    public static ulong Of(RdbRecord record, long nowMs) =>
        record.ExistsAt(nowMs) ? record.Visit(new ValueDigest(record.KeyType, nowMs))._sum : 0;

    public override void OnString(ReadOnlySpan<byte> value) => Add(Hash(value));

    public override void OnJson(ReadOnlySpan<byte> text)
    {
        var reader = new Utf8JsonReader(RdbModules.Normalize(text), new() { MaxDepth = JsonLimits.DepthMax });
        reader.Read();
        AddJson(ref reader, path: 0);
    }

    public override void OnFilterBits(int layer, ReadOnlySpan<byte> bits) => Add((ulong)layer, Hash(bits));

    public override void OnElement(ReadOnlySpan<byte> element) =>
        Add(Hash(element), type == KeyType.List ? (ulong)_listIndex++ : 0);

    public override void OnField(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expireAtMs)
    {
        if (expireAtMs == 0 || expireAtMs > nowMs)
            Add(Hash(name), Hash(value), (ulong)expireAtMs);
    }

    public override void OnScored(ReadOnlySpan<byte> member, double score) =>
        Add(Hash(member), score == 0 ? 0 : BitConverter.DoubleToUInt64Bits(score));

    public override void OnEntry(StreamId id, ArgumentList fields, bool isDeleted)
    {
        for (var i = 0; i < fields.Count && !isDeleted; i++)
            Add(id.Ms, id.Sequence, (ulong)i, Hash(fields[i]));
    }

    public override void OnCounters(StreamId lastId, StreamId maxDeletedId, long addedCount) =>
        Add(lastId.Ms, lastId.Sequence);

    public override void OnGroup(ReadOnlySpan<byte> name, StreamId lastDeliveredId, long? readCount) =>
        Add(_group = Hash(name), lastDeliveredId.Ms, lastDeliveredId.Sequence);

    public override void OnConsumer(ReadOnlySpan<byte> name, long seenMs) => _consumer = Hash(name);

    public override void OnPending(StreamId id, long deliveredMs, long deliveryCount) =>
        Add(_group, _consumer, id.Ms, id.Sequence);

    public static ulong Hash(ReadOnlySpan<byte> bytes) => DumpFormat.Checksum(bytes, ulong.MaxValue);

    /// <summary>The order of members is left out, because RedisJSON changes it when it deletes one.</summary>
    private void AddJson(ref Utf8JsonReader reader, ulong path)
    {
        Add(path, (ulong)reader.TokenType, Hash(reader.ValueSpan));
        if (reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.StartArray))
            return;
        for (ulong i = 1, depth = (ulong)reader.CurrentDepth; reader.Read() && (ulong)reader.CurrentDepth > depth; i++)
        {
            var step = reader.TokenType == JsonTokenType.PropertyName ? Hash(reader.ValueSpan) : i;
            if (reader.TokenType == JsonTokenType.PropertyName)
                reader.Read();
            AddJson(ref reader, Hash(MemoryMarshal.AsBytes([path, step])));
        }
    }

    /// <summary>A CRC is linear, so it is mixed before the sum. Otherwise, swapped values could cancel out.</summary>
    private void Add(params ReadOnlySpan<ulong> parts)
    {
        var hash = (Hash(MemoryMarshal.AsBytes(parts)) + (ulong)type + 1) * 0x9E3779B97F4A7C15;
        _sum += hash ^ (hash >> 29);
    }
}
