using System.Runtime.InteropServices;

namespace ShardStore.Storage;

/// <summary>Maps hashes to the highest version that was added for them, in a fixed amount of memory. A full bucket
/// forgets its lowest version, and from then on returns at least that one for every hash. The result is therefore an
/// upper bound. <code>buckets:4 floor:8* version:8* hash:4*</code></summary>
/// <param name="count">The number of buckets, a power of 2.</param>
internal sealed class VersionBuckets(int count)
{
    public const int PlacesPerBucket = 16;

    private readonly ulong[] _floors = new ulong[count];

    // A free place has version 0. The places of a bucket are taken in order, and are never freed.
    private readonly ulong[] _versions = new ulong[count * PlacesPerBucket];
    private readonly uint[] _hashes = new uint[count * PlacesPerBucket];

    public int Count => _floors.Length;

    public static VersionBuckets Read(BinaryReader reader, int countMax)
    {
        int count = reader.ReadInt32();
        if (!int.IsPow2(count) || count > countMax)
            throw new EndOfStreamException($"{count} buckets are not a power of 2 up to {countMax}");
        VersionBuckets buckets = new(count);
        reader.BaseStream.ReadExactly(MemoryMarshal.AsBytes(buckets._floors.AsSpan()));
        reader.BaseStream.ReadExactly(MemoryMarshal.AsBytes(buckets._versions.AsSpan()));
        reader.BaseStream.ReadExactly(MemoryMarshal.AsBytes(buckets._hashes.AsSpan()));
        return buckets;
    }

    public void Write(BinaryWriter writer)
    {
        writer.Write(Count);
        writer.Write(MemoryMarshal.AsBytes(_floors.AsSpan()));
        writer.Write(MemoryMarshal.AsBytes(_versions.AsSpan()));
        writer.Write(MemoryMarshal.AsBytes(_hashes.AsSpan()));
    }

    public ulong VersionOf(uint hash) =>
        Math.Max(_floors[BucketOf(hash)], Find(hash) is var place and >= 0 ? _versions[place] : 0);

    public int CountAbove(ulong version) => _versions.Count(each => each > version);

    /// <summary>Changes nothing and returns false if a version above <paramref name="forgottenMax"/> would have to be
    /// forgotten.</summary>
    public bool TryAdd(uint hash, ulong version, ulong forgottenMax)
    {
        int bucket = BucketOf(hash);
        if (version <= _floors[bucket])
            return true;
        if (Find(hash) is var known and >= 0)
        {
            _versions[known] = Math.Max(_versions[known], version);
            return true;
        }
        int lowest = bucket * PlacesPerBucket;
        for (int place = lowest + 1, end = lowest + PlacesPerBucket; place < end; place++)
            lowest = _versions[place] < _versions[lowest] ? place : lowest;
        ulong forgotten = Math.Min(version, _versions[lowest]);
        if (forgotten > forgottenMax)
            return false;
        _floors[bucket] = Math.Max(_floors[bucket], forgotten);
        if (version > forgotten)
            (_hashes[lowest], _versions[lowest]) = (hash, version);
        return true;
    }

    /// <summary>Adds what another table of any size knows.</summary>
    public VersionBuckets Join(VersionBuckets other)
    {
        for (int place = 0; place < other._versions.Length; place++)
            TryAdd(other._hashes[place], other._versions[place], ulong.MaxValue);
        for (uint bucket = 0; bucket < Math.Max(Count, other.Count); bucket++)
        {
            ref ulong floor = ref _floors[BucketOf(bucket)];
            floor = Math.Max(floor, other._floors[other.BucketOf(bucket)]);
        }
        return this;
    }

    private int BucketOf(uint hash) => (int)(hash & (Count - 1));

    private int Find(uint hash)
    {
        int first = BucketOf(hash) * PlacesPerBucket;
        return _hashes.AsSpan(first, PlacesPerBucket).IndexOf(hash) is var place and >= 0 ? first + place : -1;
    }
}
