using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.CommandException;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>XREAD and XREADGROUP.</summary>
public static class StreamReadCommands
{
    /// <summary>Returns the last ID of each of its streams.</summary>
    public const string LastIdsName = "shardstore.lastids";

    /// <summary>Marks the later attempts of a blocked XREADGROUP. If they find nothing they change nothing, or the
    /// waiting clients would keep waking each other.</summary>
    public static ReadOnlySpan<byte> RetryOption => "SHARDSTORE.RETRY"u8;

    internal const int GroupKeywordFrom = 4;

    private const int ClaimedMax = 100_000;

    internal static CommandSpec[] All =>
    [
        new BlockingCommand(
            Read("xread", -4, Slow, (c, a) => new Reading(c, a, isGroup: false).Read(),
                "Get new entries of streams, or wait for some").On(Streams(1)),
            a => new StreamReadOptions(a, isGroup: false).Plan),
        new BlockingCommand(
            Write("xreadgroup", -7, Slow, (c, a) => new Reading(c, a, isGroup: true).ReadAsGroup(c),
                "Get entries as a consumer of a group, or wait for some").On(Streams(GroupKeywordFrom)),
            a => new StreamReadOptions(a, isGroup: true).Plan),
        Read(LastIdsName, -2, CommandFlags.Internal, LastIds, summary: "").On(KeysFrom(1, KeyPermissions.Read)),
    ];

    private static KeySpec Streams(int searchFrom) => KeysAfter("STREAMS"u8, searchFrom, KeyPermissions.Read, limit: 2);

    private static void LastIds(ReadContext context, ArgumentList arguments)
    {
        context.Reply.WriteArrayHeader(arguments.Count - 1);
        for (var i = 1; i < arguments.Count; i++)
        {
            StreamValue.Open(context, arguments[i]).LastId.WriteTo(context.Reply);
            context.CloseCollections();
        }
    }

    private ref struct Reading(ReadContext context, ArgumentList arguments, bool isGroup)
    {
        private readonly ArgumentList _arguments = arguments;
        private readonly StreamReadOptions _options = new(arguments, isGroup, context.Level);
        private readonly ReadContext _context = context;
        private readonly int _replyStart = context.Reply.Length;
        private StreamEntryWriter _entries = new(context);
        private int _streamCount;

        private readonly RespWriter Reply => _context.Reply;
        private readonly ArgumentList Keys => _arguments.Slice(_options.FirstKey, _options.KeyCount);
        private readonly ArgumentList Ids => _arguments.Slice(_options.FirstKey + _options.KeyCount);

        public void Read()
        {
            for (var i = 0; i < Keys.Count; i++)
            {
                _context.CloseCollections();
                var stream = StreamValue.Open(_context, Keys[i]);
                ThrowIf(Ids[i] is [(byte)'>'], "ERR The > ID can be specified only when calling XREADGROUP using the "
                    + "GROUP <group> <consumer> option.");
                var first = Ids[i] is [(byte)'$'] ? stream.Count
                    : Ids[i] is [(byte)'+'] && _context.HasNewerOptions ? Math.Max(stream.Count - 1, 0)
                    : stream.RankAfter(StreamId.Parse(Ids[i]));
                if (first < stream.Count && !_entries.IsFull)
                    WriteNew(Keys[i], stream, first);
            }
            End();
        }

        public void ReadAsGroup(ShardContext shard)
        {
            // Nothing may be delivered if a later stream fails the command.
            for (var i = 0; Keys.Count > 1 && i < Keys.Count; i++)
                OpenGroup(i, out _);
            for (var i = 0; i < Keys.Count && !_entries.IsFull; i++)
            {
                var group = OpenGroup(i, out var after);
                var first = group.Stream.RankAfter(group.LastDeliveredId);
                var idle = after == StreamId.Max ? FindIdle(Keys[i], group) : null;
                var name = _arguments[_options.GroupAt + 1];
                if (after == StreamId.Max && first == group.Stream.Count && idle is null)
                {
                    if (!_options.IsRetry && group.TryNoteAttempt(shard, Keys[i], name, out var isKnown))
                        group.Stream.SaveRead(Keys[i], isIdle: isKnown);
                    continue;
                }
                var isIdle = after != StreamId.Max && group.FindConsumer(name) is { Owned: var owned }
                    && owned.RankAfter(after) == owned.End;
                var consumer = group.Touch(shard, Keys[i], name, isActive: after == StreamId.Max);
                if (after == StreamId.Max && _options.ClaimMs is not null)
                    Claim(Keys[i], group, consumer, idle);
                else if (after == StreamId.Max)
                    Deliver(group, consumer, first, WriteNew(Keys[i], group.Stream, first));
                else
                    Redeliver(Keys[i], group, consumer, after);
                group.Stream.SaveRead(Keys[i], isIdle);
            }
            End();
        }

        /// <summary>The highest ID stands for the entries that the group has not received yet.</summary>
        private readonly ConsumerGroup OpenGroup(int index, out StreamId after)
        {
            _context.CloseCollections();
            var group = ConsumerGroup.Open(
                _context, Keys[index], _arguments[_options.GroupAt], " in XREADGROUP with GROUP option");
            ThrowIf(Ids[index] is [(byte)'$'], "ERR The $ ID is meaningless in the context of XREADGROUP: "
                + "use > for new entries, or an ID for the pending entries of this consumer");
            after = Ids[index] is [(byte)'>'] ? StreamId.Max : StreamId.Parse(Ids[index]);
            return group;
        }

        private int WriteNew(ReadOnlySpan<byte> key, StreamValue stream, long first)
        {
            var (start, count) = (BeginStream(key), 0);
            while (count < _options.Count && first + count < stream.Count && !_entries.IsFull)
                _entries.Write(stream, first + count++);
            Reply.InsertArrayHeader(start, count);
            return count;
        }

        private readonly List<Delivery>? FindIdle(ReadOnlySpan<byte> key, ConsumerGroup group)
        {
            if (_options.ClaimMs is not { } idleMsMin)
                return null;
            if (group.Idle.Build(group))
                group.Stream.Save(key);
            return group.Idle.FindIdle(group, _context.NowMs, idleMsMin, Math.Min(_options.Count, ClaimedMax));
        }

        /// <summary>Delivers the idle entries, and then new ones up to the count.</summary>
        private void Claim(ReadOnlySpan<byte> key, ConsumerGroup group, Consumer consumer, List<Delivery>? idle)
        {
            var (start, stream, claimed, added) = (BeginStream(key), group.Stream, 0, 0);
            while (claimed < idle?.Count && !_entries.IsFull)
            {
                var delivery = idle[claimed++];
                stream.Find(delivery.Id, out var rank);
                _entries.Write(stream, rank, (delivery.IdleMs(_context.NowMs), delivery.Count));
                group.Assign(new(delivery.Id, consumer.Number, _context.NowMs, delivery.NextCount(_context)));
            }
            var first = stream.RankAfter(group.LastDeliveredId);
            while (claimed + added < _options.Count && first + added < stream.Count && !_entries.IsFull)
                _entries.Write(stream, first + added++, (IdleMs: 0, Count: 0));
            Deliver(group, consumer, first, added);
            Reply.InsertArrayHeader(start, claimed + added);
        }

        private readonly void Deliver(ConsumerGroup group, Consumer consumer, long first, int count)
        {
            for (var rank = first; rank < first + count; rank++)
            {
                group.AdvanceTo(group.Stream.IdAt(rank), _context.Level);
                if (!_options.SkipsAcknowledgment)
                    group.Assign(new Delivery(group.LastDeliveredId, consumer.Number, _context.NowMs, Count: 1));
            }
            group.Store(_arguments[_options.GroupAt]);
        }

        private void Redeliver(ReadOnlySpan<byte> key, ConsumerGroup group, Consumer consumer, StreamId after)
        {
            var (start, count) = (BeginStream(key), 0);
            var (first, end) = (consumer.Owned.RankAfter(after), consumer.Owned.End);
            while (count < _options.Count && first + count < end && !_entries.IsFull)
            {
                var delivery = group.DeliveryAt(consumer.Owned, first + count++);
                if (!group.Stream.Find(delivery.Id, out var rank))
                {
                    _entries.WriteDeleted(delivery.Id);
                    continue;
                }
                _entries.Write(group.Stream, rank);
                group.Assign(delivery with { TimeMs = _context.NowMs, Count = delivery.NextCount(_context) });
            }
            Reply.InsertArrayHeader(start, count);
        }

        /// <summary>Returns the position in the reply at which the stream's entries begin.</summary>
        private int BeginStream(ReadOnlySpan<byte> key)
        {
            _streamCount++;
            if (Reply.Protocol < 3)
                Reply.WriteArrayHeader(2);
            Reply.WriteBulk(key);
            return Reply.Length;
        }

        private readonly void End()
        {
            var end = Reply.Length;
            if (_streamCount == 0)
                Reply.WriteNullArray();
            else if (Reply.Protocol < 3)
                Reply.WriteArrayHeader(_streamCount);
            else
                Reply.WriteMapHeader(_streamCount);
            Reply.MoveTail(end, _replyStart);
        }
    }
}
