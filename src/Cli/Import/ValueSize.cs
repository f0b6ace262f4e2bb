using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>Measures the content of a value without its compression.</summary>
internal sealed class ValueSize : RdbVisitor
{
    public long TotalBytes { get; private set; }

    /// <summary>The size of the largest element.</summary>
    public long LargestBytes { get; private set; }

    public override void OnString(ReadOnlySpan<byte> value) => Add(value.Length);

    public override void OnJson(ReadOnlySpan<byte> text) => Add(RdbModules.Normalize(text).Length);

    public override void OnFilterBits(int layer, ReadOnlySpan<byte> bits) => Add(bits.Length);

    public override void OnElement(ReadOnlySpan<byte> element) => Add(element.Length);

    public override void OnScored(ReadOnlySpan<byte> member, double score) => Add(member.Length);

    public override void OnField(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expireAtMs) =>
        Add(name.Length + value.Length);

    public override void OnEntry(StreamId id, ArgumentList fields, bool isDeleted) =>
        Add(isDeleted ? 0 : fields.Bytes.Length);

    public override void OnGroup(ReadOnlySpan<byte> name, StreamId lastDeliveredId, long? readCount) =>
        Add(name.Length);

    public override void OnConsumer(ReadOnlySpan<byte> name, long seenMs) => Add(name.Length);

    private void Add(long bytes) => (TotalBytes, LargestBytes) = (TotalBytes + bytes, Math.Max(LargestBytes, bytes));
}
