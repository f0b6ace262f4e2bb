namespace ShardStore.Engine;

/// <summary>What a key holds. The values are stored, as the tag of the key's record.</summary>
public enum KeyType : byte
{
    String = 0,
    Hash = 1,
    Set = 2,
    List = 3,
    SortedSet = 4,
    Stream = 5,
    Json = 6,
    BloomFilter = 7,

    /// <summary>A string that is stored like a collection. Clients cannot tell it from any other.</summary>
    PagedString = 8,

    /// <summary>Is only stored, and is read as <see cref="Hash"/>. It marks a hash that older releases would misread.
    /// </summary>
    HashWithLongValues = 9,

    /// <summary>A collection of which a restore has written only some <see cref="CollectionPiece"/>s. Its trees do not
    /// agree yet, so the commands of every type reject it.</summary>
    Unfinished = 10,
}
