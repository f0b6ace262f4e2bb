using ShardStore.Resp;
using static ShardStore.Engine.RdbReader;

namespace ShardStore.Engine;

/// <summary>Reads a stream in the RDB format: blocks of entries, the stream's counters, and its consumer groups.
/// <para>A block is a base ID and a listpack. That begins with the numbers of live and deleted entries, a counted list
/// of shared field names, and a zero. Each entry has flags, its ID relative to the base, either a value for each shared
/// name or a counted list of pairs, and its own number of elements.</para></summary>
internal ref struct RdbStreamParser(RdbType encoding, RdbVisitor visitor, RdbReader reader)
{
    private const int IsDeleted = 1;
    private const int SharesNames = 2;

    private readonly RespArguments _fields = new();
    private RdbReader _reader = reader;

    private readonly bool HasCounters => encoding != RdbType.Stream;

    /// <summary>Returns the reader, positioned after the stream.</summary>
    public RdbReader Read()
    {
        long count = 0;
        for (var blocks = _reader.ReadLength(); blocks > 0; blocks--)
        {
            var baseId = _reader.ReadString();
            Require(baseId.Length == StreamId.Bytes);
            count += ReadBlock(StreamId.Decode(baseId), new PackedReader(_reader.ReadString()));
        }
        Require(_reader.ReadLength() == (ulong)count);
        var lastId = ReadId();
        // The first ID follows from the entries.
        if (HasCounters)
            ReadId();
        visitor.OnCounters(lastId, HasCounters ? ReadId() : default, HasCounters ? (long)_reader.ReadLength() : count);
        for (var groups = _reader.ReadLength(); groups > 0; groups--)
            ReadGroup();
        if (encoding >= RdbType.StreamWithProducers)
            ReadProducers();
        return _reader;
    }

    /// <summary>Returns the number of live entries.</summary>
    private readonly long ReadBlock(StreamId baseId, scoped PackedReader block)
    {
        var (expected, count) = (block.NextInteger(), 0L);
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
            visitor.OnEntry(id, _fields.List, isDeleted: (flags & IsDeleted) != 0);
            count += (flags & IsDeleted) == 0 ? 1 : 0;
        }
        Require(count == expected);
        return count;
    }

    private void ReadGroup()
    {
        visitor.OnGroup(_reader.ReadString(), ReadId(), HasCounters ? (long)_reader.ReadLength() : null);
        Dictionary<StreamId, (long TimeMs, long Count)> pending = [];
        for (var left = _reader.ReadLength(); left > 0; left--)
            Require(pending.TryAdd(ReadRawId(), (ReadTime(), (long)_reader.ReadLength())));
        for (var consumers = _reader.ReadLength(); consumers > 0; consumers--)
        {
            if (encoding >= RdbType.StreamWithActivity)
                visitor.OnConsumer(_reader.ReadString(), ReadTime(), ReadTime());
            else
                visitor.OnConsumer(_reader.ReadString(), ReadTime());
            ReadOwned(pending, _reader.ReadLength());
        }
        // XNACK leaves entries without an owner. Here they belong to a consumer with an empty name.
        if (encoding >= RdbType.StreamWithReleased && _reader.ReadLength() is > 0 and var released)
        {
            visitor.OnConsumer([], seenMs: 0);
            ReadOwned(pending, released);
        }
        Require(pending.Count == 0);
    }

    private void ReadOwned(Dictionary<StreamId, (long TimeMs, long Count)> pending, ulong count)
    {
        for (; count > 0; count--)
        {
            var id = ReadRawId();
            Require(pending.Remove(id, out var delivery));
            visitor.OnPending(id, delivery.TimeMs, delivery.Count);
        }
    }

    /// <summary>The state of XADD's option IDMP: two limits, each producer's recent IDs, and two counters.</summary>
    private void ReadProducers()
    {
        visitor.OnProducerLimits(_reader.ReadLength(), _reader.ReadLength());
        for (var producers = _reader.ReadLength(); producers > 0; producers--)
        {
            var producer = _reader.ReadString().ToArray();
            for (var ids = _reader.ReadLength(); ids > 0; ids--)
                visitor.OnMessage(producer, _reader.ReadString(), ReadId());
        }
        _ = (_reader.ReadLength(), _reader.ReadLength());
    }

    private long ReadTime() => _reader.ReadInteger(sizeof(long));

    private StreamId ReadId() => new(_reader.ReadLength(), _reader.ReadLength());

    private StreamId ReadRawId() => StreamId.Decode(_reader.ReadRaw(StreamId.Bytes));
}
