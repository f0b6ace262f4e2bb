using System.Buffers.Binary;
using ShardStore.Storage.Files;

namespace ShardStore.Engine;

/// <summary>The key of a hash field or a set member in its tree: the CRC32C of the member (big-endian), followed by the
/// member. The checksum serves as a SCAN cursor that is valid on every replica. Collisions do not slow down lookups, so
/// it needs no seed, and all sets have the same order and can be merged in one pass.</summary>
internal static class MemberKey
{
    public const int HashBytes = sizeof(uint);

    /// <summary>The key is valid until the next one is built for the same collection.</summary>
    public static ReadOnlySpan<byte> KeyOf(this Collection collection, scoped ReadOnlySpan<byte> member)
    {
        var key = collection.KeyRoom(HashBytes + member.Length);
        BinaryPrimitives.WriteUInt32BigEndian(key, Crc32C.Compute(member));
        member.CopyTo(key[HashBytes..]);
        return key;
    }

    public static ReadOnlySpan<byte> MemberAt(this Collection collection, long rank) =>
        collection.Elements[rank].Key[HashBytes..];

    public static bool Contains(this Collection collection, ReadOnlySpan<byte> member) =>
        collection.Elements.TryGet(collection.KeyOf(member), out _);
}
