using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Keeps the order of a pipeline's reads although they are sent to several shards at once. Before they leave,
/// each notes a version that its shard is known to have reached. If its keys last changed at or before that version,
/// its reply was already true when the batch left, so all such reads take effect at that instant and in order. The
/// first read that finds newer keys takes effect when it ran, and so do those that directly follow it in its shard. The
/// others are sent again. Owned by a loop.</summary>
internal sealed class ReadOrder(ReadBoard replicas)
{
    // The highest version in any reply so far, by shard. It stands in for a local replica.
    private ulong[] _seenVersions = [];

    /// <summary>Whether a request reports its <see cref="Invocation.ChangedVersion"/>.</summary>
    public static bool Covers(ClientRequest request) => request is { IsWrite: false, Spec.ReadsKeysOnly: true }
        && request.Forwarding is { MayCrossShards: true, IsCrossShard: false }
        && !request.Spec.Has(CommandFlags.Internal | CommandFlags.ReportsUsage)
        && Features.QuorumReads.IsEnabledAt(request.Level);

    /// <summary>Must be called before any read of the attempt runs. Returns whether they need <see cref="Accepts"/>.
    /// </summary>
    public bool Begin(Span<Attempt> batch)
    {
        var isSpread = false;
        foreach (ref var attempt in batch)
        {
            if (!Covers(attempt.Request))
                return false;
            isSpread |= attempt.Request.ShardId != batch[0].Request.ShardId;
        }
        if (!isSpread)
            return false;
        foreach (ref var attempt in batch)
        {
            var read = attempt.Request;
            (read.WantsVersion, read.ChangedVersion) = (true, Invocation.UnknownVersion);
            attempt.KnownVersion = Math.Max(SeenVersion(read.ShardId), replicas.Find(read.ShardId)?.Version ?? 0);
        }
        return true;
    }

    /// <summary>Must be called for the answered reads of an attempt, in their order.</summary>
    /// <param name="attempt">The read.</param>
    /// <param name="lateShard">Starts at 0. It is the shard of the reads that found newer keys, or -1 once a read has
    /// not been accepted.</param>
    public bool Accepts(in Attempt attempt, ref int lateShard)
    {
        var (shard, version) = (attempt.Shard!.Id, attempt.Request.ChangedVersion);
        var isNewer = version > attempt.KnownVersion;
        if (isNewer && version != Invocation.UnknownVersion)
            SeenVersion(shard) = Math.Max(SeenVersion(shard), version);
        if (lateShard == 0)
            lateShard = isNewer ? shard : 0;
        else if (lateShard != shard)
            lateShard = -1;
        return lateShard >= 0;
    }

    private ref ulong SeenVersion(int shard)
    {
        if (shard >= _seenVersions.Length)
            Array.Resize(ref _seenVersions, 2 * (shard + 1));
        return ref _seenVersions[shard];
    }
}
