using static ShardStore.Engine.RdbReader;

namespace ShardStore.Engine;

/// <summary>Reads a value in any RDB encoding of its type. Malformed input throws a <see cref="CommandException"/>.
/// </summary>
public readonly struct RdbValueParser(RdbType encoding, RdbVisitor visitor)
{
    private const ulong PlainNode = 1;
    private const ulong PackedNode = 2;

    private readonly KeyType _type = TypeOf(encoding);

    private bool HasExpiry => encoding is RdbType.ExpiringHash or RdbType.ExpiringHashListpack;

    public static KeyType TypeOf(RdbType encoding) => encoding switch
    {
        RdbType.String => KeyType.String,
        RdbType.List or RdbType.ListZiplist or RdbType.ListOfZiplists or RdbType.ListOfListpacks => KeyType.List,
        RdbType.Set or RdbType.SetIntset or RdbType.SetListpack => KeyType.Set,
        RdbType.SortedSet or RdbType.SortedSetAsText or RdbType.SortedSetZiplist or RdbType.SortedSetListpack =>
            KeyType.SortedSet,
        RdbType.Hash or RdbType.HashZiplist or RdbType.HashListpack or RdbType.ExpiringHash
            or RdbType.ExpiringHashListpack or RdbType.ValkeyExpiringHash or RdbType.HashZipmap => KeyType.Hash,
        RdbType.Stream or RdbType.CountedStream or RdbType.StreamWithActivity or RdbType.StreamWithProducers
            or RdbType.StreamWithReleased => KeyType.Stream,
        _ => throw new CommandException($"{BadFormat}: values of RDB type {(byte)encoding} are not supported")
        { IsRestriction = true },
    };

    public void Read(ref RdbReader reader)
    {
        var earliestMs = HasExpiry ? reader.ReadInteger(sizeof(long)) : 0;
        switch (encoding)
        {
            case RdbType.String:
                visitor.OnString(reader.ReadString());
                break;
            case var _ when _type == KeyType.Stream:
                reader = new RdbStreamParser(encoding, visitor, reader).Read();
                break;
            case RdbType.HashZipmap:
                ReadZipmap(new RdbReader(reader.ReadString()));
                break;
            case <= RdbType.SortedSet or RdbType.ExpiringHash or RdbType.ValkeyExpiringHash:
                for (var left = reader.ReadLength(); left > 0; left--)
                    ReadElement(ref reader, earliestMs);
                break;
            case RdbType.ListOfZiplists or RdbType.ListOfListpacks:
                for (var left = reader.ReadLength(); left > 0; left--)
                    ReadListNode(ref reader);
                break;
            default:
                ReadPacked(reader.ReadString());
                break;
        }
    }

    /// <summary>Redis stores scores as decimal numbers.</summary>
    private static double ParseScore(ReadOnlySpan<byte> text) => Score.Parse(text, CommandLevel.Release12, BadFormat);

    private static double ReadTextScore(ref RdbReader reader) => reader.ReadByte() switch
    {
        253 => double.NaN,
        254 => double.PositiveInfinity,
        255 => double.NegativeInfinity,
        var length => ParseScore(reader.ReadRaw(length)),
    };

    private void ReadElement(ref RdbReader reader, long earliestMs)
    {
        var offsetMs = HasExpiry ? (long)reader.ReadLength() : 0;
        var member = reader.ReadString();
        if (encoding == RdbType.ValkeyExpiringHash)
            visitor.OnField(member, reader.ReadString(), Math.Max(0, reader.ReadInteger(sizeof(long))));
        else if (_type == KeyType.Hash)
            visitor.OnField(member, reader.ReadString(), offsetMs == 0 ? 0 : earliestMs + offsetMs - 1);
        else if (encoding == RdbType.SortedSet)
            visitor.OnScored(member, BitConverter.Int64BitsToDouble(reader.ReadInteger(sizeof(long))));
        else if (encoding == RdbType.SortedSetAsText)
            visitor.OnScored(member, ReadTextScore(ref reader));
        else
            visitor.OnElement(member);
    }

    private void ReadListNode(ref RdbReader reader)
    {
        var node = encoding == RdbType.ListOfListpacks ? reader.ReadLength() : PackedNode;
        Require(node is PlainNode or PackedNode);
        if (node == PlainNode)
            visitor.OnElement(reader.ReadString());
        else
            ReadPacked(reader.ReadString());
    }

    private void ReadPacked(ReadOnlySpan<byte> bytes)
    {
        var kind = encoding == RdbType.SetIntset ? PackedKind.Intset
            : encoding <= RdbType.ListOfZiplists ? PackedKind.Ziplist : PackedKind.Listpack;
        for (var packed = new PackedReader(bytes, kind); packed.HasMore;)
        {
            if (_type == KeyType.Hash)
                visitor.OnField(packed.Next(), packed.Next(), HasExpiry ? packed.NextInteger() : 0);
            else if (_type == KeyType.SortedSet)
                visitor.OnScored(packed.Next(), ParseScore(packed.Next()));
            else
                visitor.OnElement(packed.Next());
        }
    }

    /// <summary>Each value is followed by unused bytes, whose number comes after the value's length.</summary>
    private void ReadZipmap(RdbReader map)
    {
        for (map.ReadByte(); map.Rest is not [0xFF];)
        {
            var name = map.ReadRaw(ReadLength(ref map));
            var (length, unused) = (ReadLength(ref map), map.ReadByte());
            visitor.OnField(name, map.ReadRaw(length), expireAtMs: 0);
            map.ReadRaw(unused);
        }

        static ulong ReadLength(ref RdbReader map) =>
            map.ReadByte() is < 254 and var length ? length : (ulong)map.ReadInteger(4);
    }
}
