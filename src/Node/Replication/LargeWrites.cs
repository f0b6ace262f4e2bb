using System.Runtime.ExceptionServices;
using ShardStore.Engine;
using ShardStore.Node.Requests;
using ShardStore.Storage;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Replication;

/// <summary>Keeps the writes for which the nodes have no memory out of a shard's log. A write that looks small reserves
/// memory for its reply, and any other gets a <see cref="WriteTrial"/>. Both see only the entries that have been
/// applied, so <see cref="Invocation.MemoryBytesMax"/> remains as the last limit. Owned by the loop.</summary>
internal sealed class LargeWrites(ReplicaHost host, ReplicaGroup group, ShardReplica shard)
{
    /// <summary>A script is tried anyway, and a write that may already have been applied must not be refused.</summary>
    public static bool Concerns(ClientRequest request) =>
        request is { IsWrite: true, Script: null, MayHaveRun: false } && WriteSize.Varies(request);

    public bool NeedsTrial(ClientRequest request)
    {
        if (!Concerns(request) || group.Leased is not { } leased)
            return false;
        var size = leased.SizeOf(shard.Store, host.Options.Loop, request);
        return size.IsLarge || !request.Reply.TryReserve(size.ReplyBytes);
    }

    /// <summary>Whether the trial must see the entries that are in the log now. They may hold earlier writes of the
    /// same connection, or the first attempt of a SHARDSTORE.ONCE.</summary>
    public bool DependsOnLog(ClientRequest request) =>
        !request.HasAwaitedLog && group.Raft.AppliedIndex < group.Raft.LastIndex
        && (request.FollowsWrite || request.Spec.InnerAt > 0 || !group.IsReadyLeader);

    /// <summary>Calls <paramref name="then"/> with true if the request may be proposed. Otherwise, the request has been
    /// answered. A replica that cannot try it leaves the outcome to the proposal, which keeps the order.</summary>
    public void Try(ClientRequest request, long timeMs, Action<bool> then) => group.Applier.WhenFree(() =>
    {
        if (group.Stopped || group.IsBroken)
        {
            then(true);
            return;
        }
        var index = group.Raft.LastIndex.Value + 1;
        string? refusal = null;
        group.Applier.RunInBackground(
            () => refusal = WriteTrial.Run(shard.Commands, request, index, timeMs),
            failure => then(End(request, refusal, failure)),
            host.Background.RunLargeWrite);
    });

    private bool End(ClientRequest request, string? refusal, Exception? failure)
    {
        if (failure is StorageCorruptException damage)
        {
            host.Damage.Report(group, damage);
            return true;
        }
        if (failure is FatalStorageException)
            ExceptionDispatchInfo.Throw(failure);
        if (failure is not null)
        {
            request.Fail(failure);
        }
        else if (refusal is not null)
        {
            // Unlike a rejection, an answer is not repeated by a node that has forwarded the request.
            request.Reply.Clear();
            request.Reply.WriteError(refusal);
            request.Complete();
        }
        return failure is null && refusal is null;
    }
}
