using System.Buffers;
using System.Runtime.ExceptionServices;
using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage;
using ShardStore.Storage.Space;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Deletes a shard's expired keys through its log, one entry at a time. Only the leader's clock decides, and
/// the entry carries it. Owned by the loop.</summary>
internal sealed class ShardExpiry(IShardLoop loop, ReplicaGroup group, ShardReplica shard, RequestDispatcher dispatcher)
{
    /// <summary>A second's worth of polls.</summary>
    private const int PostponedMax = 10;

    /// <summary>Tombstones take space before compaction frees any, so a nearly full disk gets small entries.</summary>
    private const int LowSpaceKeysMax = 128;

    private int _postponed;
    private bool _hasBacklog;
    private (LogIndex Index, Term Term) _proposed;

    public ShardOutages Outages { get; } = new(loop.NowMicros);

    /// <summary>More keys have expired, and the next entry need not wait for the next poll.</summary>
    public bool CanContinue => _hasBacklog && CanPropose;

    private int KeysMax => loop.Space.IsLow ? LowSpaceKeysMax : loop.Options.ExpiredKeysMax;

    private bool HasMajority =>
        group.IsReadyLeader && (group.Raft.IsAsleep || group.Raft.HasRecentQuorum(loop.NowMicros));

    private bool CanPropose => !group.Stopped && group.IsReadyLeader && group.IsServing && !group.Raft.IsTransferring
        && !group.Applier.IsBusy && (group.Raft.Term != _proposed.Term || group.Raft.AppliedIndex >= _proposed.Index);

    /// <summary>Called ten times per second on every replica that is awake.</summary>
    public void Poll()
    {
        // A replica notices the loss of the majority up to two election timeouts late.
        if (group.Raft.Role == RaftRole.Leader ? !HasMajority : group.Raft.Leader.IsNone)
            Outages.Add(loop.NowMicros - (2_000L * loop.Options.Raft.ElectionTimeoutMs), loop.NowMicros);
        // It is better to wait until nothing else is in flight, but subscribers expect their events on time.
        // With maxmemory, expired keys must not take the room of others.
        if (CanPropose && (group.Proposals.Count == 0 || loop.Memory.BytesMax > 0 || _postponed++ >= PostponedMax))
            Search();
    }

    public void Continue()
    {
        if (CanContinue && !loop.IsOutOfTime)
            Search();
    }

    private void Search()
    {
        (_postponed, _hasBacklog) = (0, false);
        if (!loop.Space.HasRoomFor(0, DiskUse.Log))
            return;
        var timeMs = shard.Commands.TimeAt(loop.Clock.WallMs);
        if (shard.Store.EarliestExpiryMs > timeMs || loop.Admission.IsPaused())
            return;
        var deliveryDelayMs = Outages.DeliveryDelayMs(loop.NowMicros);
        if (shard.Store.IsInMemory)
            SearchOnLoop(timeMs, deliveryDelayMs);
        else
            SearchInBackground(timeMs, deliveryDelayMs);
    }

    private void SearchOnLoop(long timeMs, long deliveryDelayMs)
    {
        try
        {
            Propose(new ExpiredKeys(shard.Commands, timeMs, KeysMax, deliveryDelayMs));
        }
        catch (StorageCorruptException damage)
        {
            loop.Damage.Report(group, damage);
        }
    }

    private void SearchInBackground(long timeMs, long deliveryDelayMs)
    {
        ExpiredKeys? keys = null;
        var (machine, term, keysMax) = (shard.Commands, group.Raft.Term, KeysMax);
        group.Applier.RunInBackground(() => keys = new(machine, timeMs, keysMax, deliveryDelayMs), failure =>
        {
            if (failure is StorageCorruptException damage)
                loop.Damage.Report(group, damage);
            else if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            else if (CanPropose && group.Raft.Term == term)
                Propose(keys!);
        });
    }

    private void Propose(ExpiredKeys keys)
    {
        _hasBacklog = keys.HasMore;
        if (keys.Count == 0)
            return;
        var payload = new ArrayBufferWriter<byte>();
        keys.Encode(payload);
        var batch = dispatcher.NewBatch(shard.Meter);
        if (group.Propose(payload.WrittenSpan.ToArray(), batch, out var index) == ProposeResult.Ok)
            _proposed = (index, group.Raft.Term);
        else
            _hasBacklog = false;
    }
}
