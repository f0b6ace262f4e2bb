using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Storage.Space;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Paces the writes that a nearly full disk still accepts. A deletion takes space in the log and in the store
/// before compaction frees any, so clients that delete quickly would otherwise use up the room that compaction needs.
/// </summary>
internal static class DeletionAdmission
{
    public const string Refusal = "MISCONF the disk is too full even for this deletion; try again when compaction has "
        + "freed space, delete fewer keys at once, run FLUSHALL, or free disk space";

    /// <summary>Beyond its own bytes, a write adds the headers of a log record and of a tombstone.</summary>
    private const int OverheadBytes = 64;

    /// <summary>If nothing can be compacted, only further deletions help. They go on after this time, for as long as
    /// the log has room.</summary>
    private const long PatienceMicros = 1_000_000;

    /// <summary>Counts the request against the free space if it may start now.</summary>
    public static bool TryAdmit(IShardLoop loop, ClientRequest request)
    {
        if (!loop.Space.IsLow || !IsPaced(request))
            return true;
        var bytes = 2L * (request.PayloadBytes + OverheadBytes);
        var hasWaited = loop.NowMicros - request.SubmittedMicros > PatienceMicros;
        if (!loop.Space.HasRoomFor(bytes, hasWaited ? DiskUse.Log : DiskUse.Deletion))
            return request.Forwarding.MayHaveRun && IsOverdue(loop, request);
        loop.Space.Promise(bytes);
        loop.Space.Settle(bytes);
        return true;
    }

    public static bool IsOverdue(IShardLoop loop, ClientRequest request) =>
        loop.NowMicros - request.SubmittedMicros > loop.Options.ProposalMsMax * 500L;

    /// <summary>A flush needs no tombstones, and the later steps of a transaction release locks.</summary>
    private static bool IsPaced(ClientRequest request) => request.IsWrite && (request.Spec is TransactionStep step
        ? step.Kind == StepKind.Prepare && !Claim.Of(request.Arguments.List).HasAllKeys
        : request.Slot >= 0);
}
