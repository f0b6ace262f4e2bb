using static ShardStore.Engine.RdbReader;

namespace ShardStore.Engine;

/// <summary>Fills a new collection from any RDB encoding of its type.</summary>
internal readonly struct CollectionLoader(Collection collection, KeyReader keys, RdbType encoding)
{
    private const ulong PlainNode = 1;
    private const ulong PackedNode = 2;

    private bool HasExpiry => encoding is RdbType.ExpiringHash or RdbType.ExpiringHashListpack;

    public static KeyType TypeOf(RdbType encoding) => encoding switch
    {
        RdbType.List or RdbType.ListZiplist or RdbType.ListOfZiplists or RdbType.ListOfListpacks => KeyType.List,
        RdbType.Set or RdbType.SetIntset or RdbType.SetListpack => KeyType.Set,
        RdbType.SortedSet or RdbType.SortedSetAsText or RdbType.SortedSetZiplist or RdbType.SortedSetListpack =>
            KeyType.SortedSet,
        RdbType.Hash or RdbType.HashZiplist or RdbType.HashListpack or RdbType.ExpiringHash
            or RdbType.ExpiringHashListpack => KeyType.Hash,
        RdbType.Stream or RdbType.CountedStream or RdbType.StreamWithActivity => KeyType.Stream,
        _ => throw new CommandException($"{BadFormat}: values of RDB type {(byte)encoding} are not supported"),
    };

    public void Load(ref RdbReader reader)
    {
        var earliestMs = HasExpiry ? reader.ReadInteger(sizeof(long)) : 0;
        switch (encoding)
        {
            case <= RdbType.SortedSet or RdbType.ExpiringHash:
                for (var left = reader.ReadLength(); left > 0; left--)
                    LoadElement(ref reader, earliestMs);
                break;
            case RdbType.ListOfZiplists or RdbType.ListOfListpacks:
                for (var left = reader.ReadLength(); left > 0; left--)
                    LoadListNode(ref reader);
                break;
            default:
                LoadPacked(reader.ReadString());
                break;
        }
        Require(collection.Count > 0);
    }

    private static double ReadTextScore(ref RdbReader reader) => reader.ReadByte() switch
    {
        253 => double.NaN,
        254 => double.PositiveInfinity,
        255 => double.NegativeInfinity,
        var length => Score.Parse(reader.ReadRaw(length), BadFormat),
    };

    private void LoadElement(ref RdbReader reader, long earliestMs)
    {
        var offsetMs = HasExpiry ? (long)reader.ReadLength() : 0;
        var member = reader.ReadString();
        if (collection.Type == KeyType.Hash)
            AddField(member, reader.ReadString(), offsetMs == 0 ? 0 : earliestMs + offsetMs - 1);
        else if (encoding == RdbType.SortedSet)
            AddScored(member, BitConverter.Int64BitsToDouble(reader.ReadInteger(sizeof(long))));
        else if (encoding == RdbType.SortedSetAsText)
            AddScored(member, ReadTextScore(ref reader));
        else
            Add(member);
    }

    private void LoadListNode(ref RdbReader reader)
    {
        var node = encoding == RdbType.ListOfListpacks ? reader.ReadLength() : PackedNode;
        Require(node is PlainNode or PackedNode);
        if (node == PlainNode)
            Add(reader.ReadString());
        else
            LoadPacked(reader.ReadString());
    }

    private void LoadPacked(ReadOnlySpan<byte> bytes)
    {
        var kind = encoding == RdbType.SetIntset ? PackedKind.Intset
            : encoding <= RdbType.ListOfZiplists ? PackedKind.Ziplist : PackedKind.Listpack;
        for (var packed = new PackedReader(bytes, kind); packed.HasMore;)
        {
            if (collection.Type == KeyType.Hash)
                AddField(packed.Next(), packed.Next(), HasExpiry ? packed.NextInteger() : 0);
            else if (collection.Type == KeyType.SortedSet)
                AddScored(packed.Next(), Score.Parse(packed.Next(), BadFormat));
            else
                Add(packed.Next());
        }
    }

    private void Add(ReadOnlySpan<byte> element)
    {
        CollectionRows.CheckSize(element.Length);
        if (collection.Type == KeyType.List)
            collection.Elements.InsertAt(collection.Count, element);
        else
            Require(collection.Elements.Set(collection.KeyOf(element), []));
    }

    private void AddField(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expireAtMs)
    {
        CollectionRows.CheckSize(name.Length + value.Length);
        Require(expireAtMs is >= 0 and <= FieldExpiryCommands.ExpireAtMsMax);
        Require(new HashFields(collection, keys).Set(name, value, expireAtMs));
    }

    private void AddScored(ReadOnlySpan<byte> member, double score)
    {
        CollectionRows.CheckSize(member.Length);
        Require(!double.IsNaN(score) && !collection.Contains(member));
        new ScoredMembers(collection).Set(member, score);
    }
}
