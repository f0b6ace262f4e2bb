using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using ShardStore.Storage.Encryption;

namespace ShardStore.Node.Control.Consensus;

/// <summary>One request from the leader to a follower, with a bounded size and a corrected response.</summary>
/// <remarks>DotNext ends a replication round as soon as a majority has responded with <see
/// cref="HeartbeatResult.ReplicatedWithLeaderTerm"/>, and commits the median of their indexes. That is correct only if
/// each of those followers has the last entry of the round. A follower that was sent less must therefore not count:
/// with five voters, the leader, one follower and one receiver of a snapshot would commit an entry that two have.
/// </remarks>
/// <param name="sender">DotNext's replication to that follower.</param>
/// <param name="term">The leader's term.</param>
internal sealed class ReplicationRequest(ILogEntryConsumer<IRaftLogEntry, Result<ReplicationStatus>> sender, long term)
    : ILogEntryConsumer<IRaftLogEntry, Result<ReplicationStatus>>
{
    /// <summary>A request that times out is repeated from its first entry, so a large backlog would never get through a
    /// slow network in one piece.</summary>
    private const long BytesMax = 4 << 20;

    /// <summary>The key with which the commands in this node's log are encrypted, if any.</summary>
    public EncryptionKey? Key { get; init; }

    public async ValueTask<Result<ReplicationStatus>> ReadAsync<TEntry, TList>(
        TList entries, long? snapshotIndex, CancellationToken token)
        where TEntry : IRaftLogEntry
        where TList : IReadOnlyList<TEntry>
    {
        if (snapshotIndex is not null)
        {
            var response = await sender.ReadAsync<TEntry, TList>(entries, snapshotIndex, token).ConfigureAwait(false);
            // A follower also rejects a snapshot that it already has. DotNext would keep sending it.
            return response.Value.Result == HeartbeatResult.Rejected && response.Term <= term
                ? With(response, HeartbeatResult.Replicated) : WithoutCounting(response);
        }
        var count = CountWithinLimit<TEntry, TList>(entries);
        if (Key is { } key && count > 0)
        {
            var plain = new WholeEntry[count];
            for (var i = 0; i < count; i++)
                plain[i] = OrderLogEncryption.Decrypt(await WholeEntry.OfAsync(entries[i], token), key);
            var response = await sender.ReadAsync<WholeEntry, WholeEntry[]>(plain, null, token).ConfigureAwait(false);
            return count == entries.Count ? response : WithoutCounting(response);
        }
        return count == entries.Count
            ? await sender.ReadAsync<TEntry, TList>(entries, null, token).ConfigureAwait(false)
            : WithoutCounting(
                await sender.ReadAsync<TEntry, TEntry[]>([.. entries.Take(count)], null, token).ConfigureAwait(false));
    }

    private static int CountWithinLimit<TEntry, TList>(TList entries)
        where TEntry : IRaftLogEntry
        where TList : IReadOnlyList<TEntry>
    {
        var count = 0;
        for (long bytes = 0; count < entries.Count && bytes < BytesMax; count++)
            bytes += entries[count].Length ?? 0;
        return count;
    }

    private static Result<ReplicationStatus> WithoutCounting(Result<ReplicationStatus> response) =>
        response.Value.Result == HeartbeatResult.ReplicatedWithLeaderTerm
            ? With(response, HeartbeatResult.Replicated) : response;

    private static Result<ReplicationStatus> With(Result<ReplicationStatus> response, HeartbeatResult result) =>
        response with { Value = response.Value with { Result = result } };
}
