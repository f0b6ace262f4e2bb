using ShardStore.Resp;
using static ShardStore.Engine.RdbReader;

namespace ShardStore.Engine;

/// <summary>Reads a stream in the RDB format: blocks of entries, the stream's counters, and its consumer groups. It
/// checks everything that the commands rely on, because a command that fails unexpectedly stops all replicas.
/// <para>A block is a base ID and a listpack. That begins with the numbers of live and deleted entries, a counted list
/// of shared field names, and a zero. Each entry has flags, its ID relative to the base, either a value for each shared
/// name or a counted list of pairs, and its own number of elements.</para></summary>
internal ref struct StreamLoader(ReadContext context, StreamValue stream, RdbType encoding, RdbReader reader)
{
    private const int IsDeleted = 1;
    private const int SharesNames = 2;

    /// <summary>The owner of a pending entry until a consumer lists it.</summary>
    private const long Nobody = 0;

    private readonly RespArguments _fields = new();
    private RdbReader _reader = reader;

    private readonly bool HasCounters => encoding != RdbType.Stream;

    /// <summary>Returns the reader, positioned after the stream.</summary>
    public RdbReader Load()
    {
        for (var blocks = _reader.ReadLength(); blocks > 0; blocks--)
        {
            var baseId = _reader.ReadString();
            Require(baseId.Length == StreamId.Bytes);
            LoadBlock(StreamId.Decode(baseId), new PackedReader(_reader.ReadString()));
        }
        Require(_reader.ReadLength() == (ulong)stream.Count);
        var lastId = ReadId();
        Require(lastId >= stream.LastId);
        stream.LastId = lastId;
        if (HasCounters)
        {
            // The first ID follows from the entries.
            ReadId();
            stream.MaxDeletedId = ReadId();
            stream.AddedCount = (long)_reader.ReadLength();
        }
        for (var groups = _reader.ReadLength(); groups > 0; groups--)
            LoadGroup(ReadName());
        return _reader;
    }

    private readonly void LoadBlock(StreamId baseId, scoped PackedReader block)
    {
        var expected = stream.Count + block.NextInteger();
        block.NextInteger();
        var nameCount = block.NextInteger();
        var sharedNames = block;
        for (long i = 0; i < nameCount; i++)
            block.Next();
        Require(block.NextInteger() == 0);
        while (block.HasMore)
        {
            var flags = block.NextInteger();
            var id = new StreamId(baseId.Ms + (ulong)block.NextInteger(), baseId.Sequence + (ulong)block.NextInteger());
            var isSharing = (flags & SharesNames) != 0;
            var names = sharedNames;
            _fields.Clear();
            for (var pairs = isSharing ? nameCount : block.NextInteger(); pairs > 0; pairs--)
            {
                _fields.Add(isSharing ? names.Next() : block.Next());
                _fields.Add(block.Next());
                CollectionRows.CheckSize(_fields.ByteCount + _fields.Count);
            }
            block.NextInteger();
            // Shared names let a small payload describe a huge stream.
            context.Hold(_fields.ByteCount + _fields.Count);
            if ((flags & IsDeleted) != 0)
                continue;
            Require(id > stream.LastId && _fields.Count > 0);
            stream.Append(id, _fields.List);
        }
        Require(stream.Count == expected);
    }

    private void LoadGroup(ReadOnlySpan<byte> name)
    {
        Require(ConsumerGroup.Find(stream, name) is null);
        var group = new ConsumerGroup(stream, stream.NewNumber()) { LastDeliveredId = ReadId() };
        group.ReadCount = HasCounters ? (long)_reader.ReadLength() : stream.AddedUpTo(group.LastDeliveredId);
        group.Store(name);
        for (var pending = _reader.ReadLength(); pending > 0; pending--)
            group.Assign(new Delivery(ReadRawId(), Nobody, ReadTime(), (long)_reader.ReadLength()));
        for (var consumers = _reader.ReadLength(); consumers > 0; consumers--)
            LoadConsumer(group, ReadName());
        Require(stream.OwnedBy(Nobody).Count == 0);
    }

    private void LoadConsumer(ConsumerGroup group, ReadOnlySpan<byte> name)
    {
        Require(group.FindConsumer(name) is null);
        var consumer = group.AddConsumer(name, ReadTime());
        if (encoding == RdbType.StreamWithActivity)
            ReadTime();
        for (var owned = _reader.ReadLength(); owned > 0; owned--)
        {
            var delivery = group.FindDelivery(ReadRawId());
            Require(delivery is { Consumer: Nobody });
            group.Assign(delivery.Value with { Consumer = consumer.Number });
        }
    }

    private ReadOnlySpan<byte> ReadName()
    {
        var name = _reader.ReadString();
        CollectionRows.CheckSize(name.Length);
        context.Hold(name.Length);
        return name;
    }

    private long ReadTime() => _reader.ReadInteger(sizeof(long));

    private StreamId ReadId() => new(_reader.ReadLength(), _reader.ReadLength());

    private StreamId ReadRawId() => StreamId.Decode(_reader.ReadRaw(StreamId.Bytes));
}
