namespace ShardStore.Engine;

/// <summary>Redis lists the fields of a small hash in the order of their creation, a small set of integers in ascending
/// order, and a small sorted set by rank. It does not promise that, but programs have come to rely on it. Larger
/// collections keep the order of their tree.</summary>
internal readonly ref struct NaturalOrder
{
    // The default sizes up to which Redis uses its compact encodings.
    public const int MembersMax = 128;
    public const int FieldsMax = 512;
    private const int IntegersMax = 512;

    private readonly Span<int> _ranks;

    public NaturalOrder(Collection collection, Span<int> room)
    {
        Span<long> positions = stackalloc long[room.Length];
        for (var rank = 0; rank < room.Length; rank++)
        {
            room[rank] = rank;
            if (collection.Type == KeyType.Hash)
                positions[rank] = new HashField(collection, collection.Elements[rank].Value).Ordinal;
            else if (collection.Type == KeyType.SortedSet)
                positions[rank] = new ScoredMembers(collection).RankOf(collection.MemberAt(rank));
            else if (!Token.TryInteger(collection.MemberAt(rank), out positions[rank]))
                return;
        }
        positions.Sort(room);
        _ranks = room;
    }

    /// <summary>The rank in the first tree of the member at a position.</summary>
    public long this[long position] => _ranks.IsEmpty ? position : _ranks[(int)position];

    public static int RoomFor(Collection collection, int level)
    {
        var countMax = collection.Type switch
        {
            KeyType.Set => IntegersMax,
            KeyType.Hash when Features.OrderedHashes.IsEnabledAt(level) => FieldsMax,
            _ => MembersMax,
        };
        return collection.Count <= countMax ? (int)collection.Count : 0;
    }
}
