namespace ShardStore.Engine;

/// <summary>The encodings of values in the RDB format, with Redis's numbers.</summary>
public enum RdbType : byte
{
    String = 0,
    List = 1,
    Set = 2,
    SortedSetAsText = 3,
    Hash = 4,
    SortedSet = 5,
    Module = 7,
    HashZipmap = 9,
    ListZiplist = 10,
    SetIntset = 11,
    SortedSetZiplist = 12,
    HashZiplist = 13,
    ListOfZiplists = 14,
    Stream = 15,
    HashListpack = 16,
    SortedSetListpack = 17,
    ListOfListpacks = 18,
    CountedStream = 19,
    SetListpack = 20,
    StreamWithActivity = 21,

    /// <summary>Valkey's hash with expiring fields. Redis used this number only in release candidates.</summary>
    ValkeyExpiringHash = 22,
    ExpiringHash = 24,
    ExpiringHashListpack = 25,
    StreamWithProducers = 26,
    StreamWithReleased = 27,
}
