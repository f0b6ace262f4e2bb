using ShardStore.Resp;
using static ShardStore.Engine.RdbReader;

namespace ShardStore.Engine;

/// <summary>Fills a new collection for RESTORE. It checks everything that the commands rely on, because a command that
/// fails unexpectedly stops all replicas.</summary>
internal sealed class CollectionLoader(ReadContext context, Collection collection) : RdbVisitor
{
    private ConsumerGroup _group = default!;
    private long _consumer;
    private bool _mayBeReleased;

    private StreamValue Stream => new(collection);

    public override void OnJson(ReadOnlySpan<byte> text)
    {
        using var call = JsonCall.Begin(context);
        call.Parse(text);
        call.Fill(collection);
    }

    public override void OnFilter(ReadOnlySpan<byte> header) =>
        Require(BloomHeader.TryLoad(header, new BloomFilter(collection)));

    public override void OnFilterBits(int layer, ReadOnlySpan<byte> bits) =>
        new BloomFilter(collection).Write(layer, 0, bits);

    public override void OnElement(ReadOnlySpan<byte> element)
    {
        CollectionRows.CheckSize(element.Length);
        if (collection.Type == KeyType.List)
            collection.Elements.InsertAt(collection.Count, element);
        else
            Require(collection.Elements.Set(collection.KeyOf(element), []));
    }

    public override void OnField(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expireAtMs)
    {
        CollectionRows.CheckSize(name.Length + value.Length);
        Require(expireAtMs is >= 0 and <= FieldExpiryCommands.ExpireAtMsMax);
        Require(new HashFields(collection, context.Keys).Set(name, value, expireAtMs));
    }

    public override void OnScored(ReadOnlySpan<byte> member, double score)
    {
        CollectionRows.CheckSize(member.Length);
        Require(!double.IsNaN(score) && !collection.Contains(member));
        new ScoredMembers(collection).Set(member, score);
    }

    public override void OnEntry(StreamId id, ArgumentList fields, bool isDeleted)
    {
        // Shared field names let a small payload describe a huge stream.
        context.Hold(fields.Bytes.Length + fields.Count);
        if (isDeleted)
            return;
        Require(id > Stream.LastId && fields.Count > 0);
        Stream.Append(id, fields);
    }

    public override void OnCounters(StreamId lastId, StreamId maxDeletedId, long addedCount)
    {
        var stream = Stream;
        Require(lastId >= stream.LastId);
        (stream.LastId, stream.MaxDeletedId, stream.AddedCount) = (lastId, maxDeletedId, addedCount);
    }

    public override void OnGroup(ReadOnlySpan<byte> name, StreamId lastDeliveredId, long? readCount)
    {
        CheckName(name);
        Require(ConsumerGroup.Find(Stream, name) is null);
        _group = new ConsumerGroup(Stream, Stream.NewNumber())
        {
            LastDeliveredId = lastDeliveredId,
            ReadCount = readCount ?? Stream.AddedUpTo(lastDeliveredId),
        };
        _group.Store(name);
    }

    public override void OnConsumer(ReadOnlySpan<byte> name, long seenMs) => OnConsumer(name, seenMs, seenMs);

    public override void OnConsumer(ReadOnlySpan<byte> name, long seenMs, long activeMs)
    {
        CheckName(name);
        (_consumer, _mayBeReleased) = (0, name.IsEmpty && context.HasNewerOptions);
        if (_mayBeReleased && seenMs == 0)
            return;
        Require(_group.FindConsumer(name) is null);
        _consumer = _group.AddConsumer(name, seenMs, activeMs, context.Level).Number;
    }

    public override void OnPending(StreamId id, long deliveredMs, long deliveryCount)
    {
        if (_consumer == 0 || (_mayBeReleased && deliveredMs == 0))
            _group.Release(id, deliveryCount);
        else
            _group.Assign(new Delivery(id, _consumer, deliveredMs, deliveryCount));
    }

    public override void OnProducerLimits(ulong seconds, ulong count)
    {
        if (Features.DumpedProducers.IsEnabledAt(context.Level))
            new StreamProducers(collection).LoadLimits(seconds, count);
    }

    public override void OnMessage(ReadOnlySpan<byte> producer, ReadOnlySpan<byte> message, StreamId id)
    {
        if (!Features.DumpedProducers.IsEnabledAt(context.Level))
            return;
        context.Hold(producer.Length + message.Length);
        new StreamProducers(collection).Add(
            MessageNames.HashOfDumped(producer), MessageNames.HashOfDumped(message), id, context.NowMs,
            new MessageNames(producer, message));
    }

    private void CheckName(ReadOnlySpan<byte> name)
    {
        CollectionRows.CheckSize(name.Length);
        context.Hold(name.Length);
    }
}
