using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>A consumer group of an open stream; see <see cref="StreamValue"/> for the layout. Its position is stored by
/// <see cref="Store"/>, and everything else as it changes.</summary>
internal struct ConsumerGroup(StreamValue stream, long number)
{
    /// <summary>A consumer that polls more often does not rewrite the stream each time.</summary>
    private const long AttemptStepMs = 50;

    public StreamId LastDeliveredId { get; set; }

    /// <summary>The entries that were ever added up to the last delivered one, or <see cref="StreamValue.Unknown"/>.
    /// </summary>
    public long ReadCount { get; set; }

    public readonly StreamValue Stream => stream;
    public readonly TreeSection Consumers => stream.Names(number);
    public readonly TreeSection Pending => stream.PendingOf(number);

    public readonly IdleIndex Idle => stream.IdleOf(number);

    public static ConsumerGroup? Find(StreamValue stream, ReadOnlySpan<byte> name) =>
        stream.Groups.Tree.Find(stream.Groups.Key(name), out var rank) ? At(stream, rank) : null;

    /// <summary>Fails the command if the stream or the group does not exist.</summary>
    public static ConsumerGroup Open(
        ReadContext context, ReadOnlySpan<byte> key, ReadOnlySpan<byte> name, string errorSuffix = "") =>
        Find(StreamValue.Open(context, key), name) ?? throw new CommandException(
            $"NOGROUP No such key '{RespErrorText.Show(key)}' or consumer group '{RespErrorText.Show(name)}'"
            + errorSuffix);

    /// <summary>For XGROUP and XINFO, whose subcommand is followed by the key and the group.</summary>
    public static ConsumerGroup OfSubcommand(StreamValue stream, ArgumentList arguments) =>
        Find(stream, arguments[3]) ?? throw new CommandException("NOGROUP No such consumer group "
            + $"'{RespErrorText.Show(arguments[3])}' for key name '{RespErrorText.Show(arguments[2])}'");

    public static ConsumerGroup At(StreamValue stream, long rank)
    {
        var value = stream.Groups.Tree[rank].Value;
        var at = 0;
        return new ConsumerGroup(stream, Varint.Read(value, ref at))
        {
            LastDeliveredId = new((ulong)Varint.Read(value, ref at), (ulong)Varint.Read(value, ref at)),
            ReadCount = Varint.Read(value, ref at),
        };
    }

    public readonly void Store(ReadOnlySpan<byte> name) => stream.Groups.Set(
        stream.Groups.Key(name), number, (long)LastDeliveredId.Ms, (long)LastDeliveredId.Sequence, ReadCount);

    /// <summary>The number of entries that have not been delivered yet, if it is known. From level 4 on, entries that
    /// were trimmed do not count, as in Redis 8.</summary>
    public readonly long? Lag(int level)
    {
        if (Features.StreamLag.IsEnabledAt(level)
            && (stream.Count == 0 || (LastDeliveredId < stream.FirstId && stream.MaxDeletedId < stream.FirstId)))
            return stream.Count;
        var read = stream.AddedCount > 0 && IsCountValidFrom(LastDeliveredId)
            ? ReadCount : stream.AddedUpTo(LastDeliveredId);
        return read == StreamValue.Unknown ? null : stream.AddedCount - read;
    }

    /// <summary>From level 4 on, the count is not incremented across entries that the group has missed. A count that
    /// is too low from before, or from an import, is corrected at the last entry of a trimmed stream.</summary>
    public void AdvanceTo(StreamId next, int level)
    {
        var canIncrement = !Features.StreamLag.IsEnabledAt(level) ? IsCountValidFrom(next)
            : LastDeliveredId >= stream.FirstId && IsCountValidFrom(LastDeliveredId)
                && !(next == stream.LastId && stream.AddedCount > stream.Count);
        (LastDeliveredId, ReadCount) = (next, canIncrement ? ReadCount + 1 : stream.AddedUpTo(next));
    }

    public readonly void Destroy(ReadOnlySpan<byte> name)
    {
        // A consumer's number is above that of its group, so removing its name does not change these ranks.
        for (long rank = Consumers.Start, end = Consumers.End; rank < end; rank++)
            ConsumerAt(rank).Clear();
        Consumers.Clear();
        Pending.Clear();
        Idle.Clear();
        stream.Groups.Tree.Remove(stream.Groups.Key(name));
    }

    public readonly Consumer? FindConsumer(ReadOnlySpan<byte> name) =>
        Consumers.Tree.Find(Consumers.Key(name), out var rank) ? ConsumerAt(rank) : null;

    public readonly Consumer ConsumerAt(long rank)
    {
        var value = Consumers.Tree[rank].Value;
        var at = 0;
        var (consumer, seenMs) = (Varint.Read(value, ref at), Varint.Read(value, ref at));
        var activeMs = at < value.Length ? Varint.Read(value, ref at) : seenMs;
        return new Consumer(stream, consumer, seenMs) { ActiveMs = activeMs };
    }

    public readonly Consumer AddConsumer(ReadOnlySpan<byte> name, long seenMs, long activeMs, int level)
    {
        var consumer = new Consumer(stream, stream.NewNumber(), seenMs) { ActiveMs = activeMs };
        StoreConsumer(name, consumer, level);
        Consumers.Tree.Set(stream.Names(consumer.Number).Key([]), name);
        return consumer;
    }

    /// <summary>Records that a consumer was seen, and creates it if necessary. It is active if it receives entries.
    /// </summary>
    public readonly Consumer Touch(ShardContext context, ReadOnlySpan<byte> key, ReadOnlySpan<byte> name, bool isActive)
    {
        var known = FindConsumer(name);
        var activeMs = isActive ? context.NowMs : known?.ActiveMs ?? Consumer.Never;
        if (known is { } consumer)
        {
            StoreConsumer(name, consumer with { SeenMs = context.NowMs, ActiveMs = activeMs }, context.Level);
            return consumer;
        }
        context.Notify(KeyEventKinds.Stream, "xgroup-createconsumer"u8, key);
        return AddConsumer(name, context.NowMs, activeMs, context.Level);
    }

    /// <summary>Records a read or claim that has found nothing. Returns true if the stream must be saved.</summary>
    public readonly bool TryNoteAttempt(
        ShardContext context, ReadOnlySpan<byte> key, ReadOnlySpan<byte> name, out bool isKnown)
    {
        isKnown = false;
        if (!Features.ConsumerActivity.IsEnabledAt(context.Level))
            return false;
        var known = FindConsumer(name);
        isKnown = known is not null;
        if (context.NowMs - known?.SeenMs < AttemptStepMs)
            return false;
        Touch(context, key, name, isActive: false);
        return true;
    }

    public readonly void RemoveConsumer(Consumer consumer, ReadOnlySpan<byte> name)
    {
        for (long rank = consumer.Owned.Start, end = consumer.Owned.End; rank < end; rank++)
        {
            Idle.Replace(DeliveryAt(consumer.Owned, rank), null);
            Pending.Tree.Remove(Pending.Key(consumer.Owned.IdAt(rank)));
        }
        consumer.Clear();
        Consumers.Tree.Remove(Consumers.Key(name));
    }

    public readonly ReadOnlySpan<byte> OwnerOf(Delivery delivery) =>
        delivery.IsReleased ? [] : Consumers.Tree[stream.Names(delivery.Consumer).Start].Value;

    public readonly Delivery? FindDelivery(StreamId id)
    {
        var at = 0;
        return Pending.Tree.TryGet(Pending.Key(id), out var value)
            ? new(id, Varint.Read(value, ref at), Varint.Read(value, ref at), Varint.Read(value, ref at)) : null;
    }

    /// <summary>For a rank in the pending entries of the group, or of one of its consumers.</summary>
    public readonly Delivery DeliveryAt(TreeSection section, long rank) => FindDelivery(section.IdAt(rank))!.Value;

    /// <summary>Makes an entry pending for a consumer, in place of any other.</summary>
    public readonly void Assign(Delivery delivery)
    {
        var previous = FindDelivery(delivery.Id);
        if (previous is not null && previous.Value.Consumer != delivery.Consumer)
            Disown(previous.Value);
        Idle.Replace(previous, delivery);
        Pending.Set(Pending.Key(delivery.Id), delivery.Consumer, delivery.TimeMs, delivery.Count);
        var owned = stream.OwnedBy(delivery.Consumer);
        if (!delivery.IsReleased)
            owned.Set(owned.Key(delivery.Id));
    }

    /// <summary>Makes an entry pending without an owner. Its negative time keeps the order of the releases.</summary>
    public readonly void Release(StreamId id, long deliveryCount) =>
        Assign(new Delivery(id, Consumer: 0, long.MinValue + stream.NewNumber(), deliveryCount));

    /// <summary>Returns whether the entry was pending.</summary>
    public readonly bool Acknowledge(StreamId id)
    {
        if (FindDelivery(id) is not { } delivery)
            return false;
        Idle.Replace(delivery, null);
        Disown(delivery);
        return Pending.Tree.Remove(Pending.Key(id));
    }

    private readonly void StoreConsumer(ReadOnlySpan<byte> name, Consumer consumer, int level)
    {
        ReadOnlySpan<long> fields = [consumer.Number, consumer.SeenMs, consumer.ActiveMs];
        Consumers.Set(Consumers.Key(name), Features.ConsumerActivity.IsEnabledAt(level) ? fields : fields[..^1]);
    }

    private readonly void Disown(Delivery delivery)
    {
        var owned = stream.OwnedBy(delivery.Consumer);
        owned.Tree.Remove(owned.Key(delivery.Id));
    }

    private readonly bool IsCountValidFrom(StreamId id) => ReadCount != StreamValue.Unknown && !stream.HasGapFrom(id);
}

internal readonly record struct Consumer(StreamValue Stream, long Number, long SeenMs)
{
    public const long Never = -1;

    /// <summary>When it last received an entry. Older releases store only <see cref="SeenMs"/> for that.</summary>
    public long ActiveMs { get; init; }

    /// <summary>The IDs of its pending entries.</summary>
    public TreeSection Owned => Stream.OwnedBy(Number);

    public void Clear()
    {
        Owned.Clear();
        Stream.Names(Number).Clear();
    }
}

/// <summary>An entry that was delivered to a consumer and has not been acknowledged.</summary>
internal readonly record struct Delivery(StreamId Id, long Consumer, long TimeMs, long Count)
{
    /// <summary>XNACK has given the entry back, so any consumer may claim it at once.</summary>
    public bool IsReleased => Consumer == 0;

    public long ReportedTimeMs => IsReleased ? 0 : TimeMs;

    public long IdleMs(long nowMs) => Math.Max(nowMs - ReportedTimeMs, 0);

    public bool IsIdleFor(long idleMsMin, long nowMs) => IsReleased || IdleMs(nowMs) >= idleMsMin;

    /// <summary>The highest count marks an entry that has failed for good, and stays.</summary>
    public long NextCount(ReadContext context) => Count == long.MaxValue && context.HasNewerOptions ? Count : Count + 1;
}
