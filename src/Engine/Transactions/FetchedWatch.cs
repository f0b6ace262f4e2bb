using System.Buffers;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>What a transaction across shards knows about the <see cref="DeletionHistory"/> of a watched key.
/// <code>reply: shard-version deleted-version</code></summary>
internal sealed class FetchedWatch
{
    private ulong _deletedVersion;
    private ulong? _missingSince;

    /// <inheritdoc cref="DeletionHistory.Version"/>
    public ulong ShardVersion { get; private set; }

    /// <summary>What the prepare step passes to <see cref="Holds"/>. It is 0 if no watch relies on the history.
    /// </summary>
    public long Condition => (long)(_missingSince + 1 ?? 0);

    public static void Write(Keyspace keys, ReadOnlySpan<byte> key, IBufferWriter<byte> reply)
    {
        reply.Number((long)keys.Deletions!.Version);
        reply.Number((long)keys.Deletions.VersionOf(keys.Database, key));
    }

    /// <summary>The key may have come and gone between the fetch and the prepare step.</summary>
    public static bool Holds(Keyspace keys, ReadOnlySpan<byte> key, long condition) =>
        condition == 0 || keys.Deletions!.VersionOf(keys.Database, key) < (ulong)condition;

    public void Read(ref FieldReader reply) =>
        (ShardVersion, _deletedVersion) = ((ulong)reply.Number(), (ulong)reply.Number());

    /// <summary>Returns false if the key had existed after that version.</summary>
    public bool TryRelyOn(ulong missingSince)
    {
        if (_deletedVersion > missingSince)
            return false;
        _missingSince = Math.Min(missingSince, _missingSince ?? missingSince);
        return true;
    }
}
