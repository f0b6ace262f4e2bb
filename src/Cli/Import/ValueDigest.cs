using System.Runtime.InteropServices;
using System.Text.Json;
using ShardStore.Cli.Backup;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>What two values must agree in, beyond their elements.</summary>
[Flags]
internal enum DigestParts
{
    None = 0,

    /// <summary>The counters of a stream, which the RDB format has since Redis 7.0.</summary>
    Counters = 1,

    /// <summary>What Redis does not replicate exactly: consumers, deliveries, read counts, the order of JSON members,
    /// and the parameters that it derives for a Bloom filter.</summary>
    Unreplicated = 2,

    /// <summary>The times at which the consumers were last seen.</summary>
    SeenTimes = 4,
}

/// <summary>A hash of a value's content that does not depend on its encoding. It is 0 for a key that does not exist.
/// </summary>
internal sealed class ValueDigest(KeyType type, long nowMs, DigestParts parts) : RdbVisitor
{
    private const int HyperLogLogHeaderBytes = 16;
    private const int HyperLogLogBytesMax = 32 << 10;

    private ulong _transientSum;
    private long _listIndex;
    private ulong _group;
    private ulong _consumer;
    private bool _isReleased;

    public ulong Sum { get; private set; }

    /// <summary>Leaves out what changes without a write: hash fields that have a TTL, and the count that PFCOUNT caches
    /// in the header of a HyperLogLog.</summary>
    public ulong LastingSum => Sum - _transientSum;

    private bool IsExact => parts.HasFlag(DigestParts.Unreplicated);

    public static ulong Of(RdbRecord record, long nowMs, DigestParts parts) =>
        record.ExistsAt(nowMs) ? record.Visit(new ValueDigest(record.KeyType, nowMs, parts)).Sum : 0;

    /// <summary>Returns the parts that an import keeps of a value.</summary>
    public static DigestParts PartsOf(RdbRecord source, bool isReplicated)
    {
        var parts = source.Type == RdbType.Stream ? DigestParts.None : DigestParts.Counters;
        return isReplicated ? parts : parts | DigestParts.Unreplicated
            | (source.KeyType == KeyType.Stream && source.Visit(new StreamState()).FitsIntoDump
                ? DigestParts.SeenTimes : DigestParts.None);
    }

    public override void OnString(ReadOnlySpan<byte> value)
    {
        if (value.StartsWith("HYLL"u8) && value.Length is >= HyperLogLogHeaderBytes and <= HyperLogLogBytesMax)
        {
            Add(Hash(value[..HyperLogLogHeaderBytes]), HyperLogLogHeaderBytes);
            _transientSum = Sum;
            value = value[HyperLogLogHeaderBytes..];
        }
        OnStringHash(Hash(value));
    }

    /// <summary>For a string whose <see cref="Hash"/> was computed in parts.</summary>
    public void OnStringHash(ulong hash) => Add(hash);

    public override void OnJson(ReadOnlySpan<byte> text)
    {
        if (IsExact)
        {
            Add(Hash(RdbModules.Normalize(text)));
            return;
        }
        var reader = new Utf8JsonReader(RdbModules.Normalize(text), new() { MaxDepth = JsonLimits.DepthMax });
        reader.Read();
        AddJson(ref reader, path: 0);
    }

    public override void OnFilter(ReadOnlySpan<byte> header)
    {
        var (count, expansion) = RdbModules.DescribeFilter(header, out var layers);
        Add((ulong)count, (ulong)expansion, IsExact ? Hash(layers) : 0);
    }

    public override void OnFilterBits(int layer, ReadOnlySpan<byte> bits) => Add((ulong)layer, Hash(bits));

    public override void OnElement(ReadOnlySpan<byte> element) =>
        Add(Hash(element), type == KeyType.List ? (ulong)_listIndex++ : 0);

    public override void OnField(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expireAtMs)
    {
        var before = Sum;
        if (expireAtMs == 0 || expireAtMs > nowMs)
            Add(Hash(name), Hash(value), (ulong)expireAtMs);
        _transientSum += expireAtMs == 0 ? 0 : Sum - before;
    }

    public override void OnScored(ReadOnlySpan<byte> member, double score) =>
        Add(Hash(member), score == 0 ? 0 : BitConverter.DoubleToUInt64Bits(score));

    public override void OnEntry(StreamId id, ArgumentList fields, bool isDeleted)
    {
        for (var i = 0; i < fields.Count && !isDeleted; i++)
            Add(id.Ms, id.Sequence, (ulong)i, Hash(fields[i]));
    }

    public override void OnCounters(StreamId lastId, StreamId maxDeletedId, long addedCount)
    {
        Add(lastId.Ms, lastId.Sequence);
        if (parts.HasFlag(DigestParts.Counters))
            Add(maxDeletedId.Ms, maxDeletedId.Sequence, (ulong)addedCount);
    }

    public override void OnGroup(ReadOnlySpan<byte> name, StreamId lastDeliveredId, long? readCount) => Add(
        _group = Hash(name), lastDeliveredId.Ms, lastDeliveredId.Sequence,
        IsExact && parts.HasFlag(DigestParts.Counters) ? (ulong)(readCount ?? -1) : 0);

    /// <summary>An empty name with the time 0 is not a consumer, but stands for the released entries.</summary>
    public override void OnConsumer(ReadOnlySpan<byte> name, long seenMs)
    {
        (_consumer, _isReleased) = (Hash(name), name.IsEmpty && seenMs == 0);
        if (IsExact && !_isReleased)
            Add(_group, _consumer, parts.HasFlag(DigestParts.SeenTimes) ? (ulong)seenMs : 0);
    }

    public override void OnPending(StreamId id, long deliveredMs, long deliveryCount) => Add(
        _group, _consumer, id.Ms, id.Sequence, IsExact ? (ulong)deliveryCount : 0,
        IsExact && !_isReleased ? (ulong)deliveredMs : 0);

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
    private void Add(params ReadOnlySpan<ulong> numbers)
    {
        var hash = (Hash(MemoryMarshal.AsBytes(numbers)) + (ulong)type + 1) * 0x9E3779B97F4A7C15;
        Sum += hash ^ (hash >> 29);
    }
}
