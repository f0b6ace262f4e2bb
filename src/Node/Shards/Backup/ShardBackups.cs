using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Routing;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Backup;

/// <summary>Opens checkpoints of led shards for backups. First a marker goes through the shard's log: that it was
/// committed proves that this node led when it was asked, and so everything acknowledged before lies below it; and it
/// brings the content hash at its index. Then a checkpoint at or above that index is asked for and waited for. From any
/// thread; on the shard's loop happen the proposing and the opening, nothing else.</summary>
public sealed class ShardBackups(ReplicaHosts hosts)
{
    /// <summary>A checkpoint writes what is in memory; a slow disk and the checkpoints of other shards come first.
    /// </summary>
    private const int CheckpointSecondsMax = 60;

    /// <summary>Is reached only if the loop hangs, because the host abandons a proposal much sooner.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(CheckpointSecondsMax + 15);

    /// <summary>Calls back exactly once, on the shard's loop.</summary>
    public void Open(int shard, KnownContent known, Action<BackupAnswer> done) =>
        hosts.Of((ulong)shard).Post(() => Propose(shard, known, done));

    /// <param name="shard">Its number.</param>
    /// <param name="known">What the caller has.</param>
    /// <param name="stop">The caller is gone. A checkpoint that is opened later is closed at once.</param>
    public async Task<BackupAnswer> OpenAsync(int shard, KnownContent known, CancellationToken stop)
    {
        var place = new TaskCompletionSource<BackupAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        Open(shard, known, answer =>
        {
            if (!place.TrySetResult(answer))
                answer.Source?.Dispose();
        });
        await ((Task)place.Task).WaitAsync(s_timeout, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!place.TrySetCanceled(stop))
            return await place.Task;
        stop.ThrowIfCancellationRequested();
        throw new TimeoutException();
    }

    private void AwaitCheckpoint(int shard, ulong index, Action<BackupAnswer> done)
    {
        var host = hosts.Of((ulong)shard);
        var dueMicros = host.NowMicros + (CheckpointSecondsMax * 1_000_000L);
        host.Ticked += Poll;

        void Poll(long nowMicros)
        {
            var answer = Look(shard, index);
            if (answer is null && nowMicros < dueMicros)
                return;
            host.Ticked -= Poll;
            done(answer ?? NotNow(
                $"no checkpoint of shard {shard} was durable within {CheckpointSecondsMax} s; is the disk full or "
                + "slow?"));
        }
    }

    // Whether this replica still leads is of no account any more: the entry of the marker is committed, so what any
    // replica has applied at or above it is the content that was asked for.
    private BackupAnswer? Look(int shard, ulong index)
    {
        if (hosts.Of((ulong)shard).Group((ulong)shard) is not { } group)
            return NotLed(shard);
        if (group.Checkpoints.Checkpointed.Value < index)
        {
            // The one that runs may have begun before the marker.
            if (!group.Checkpoints.IsRunning)
                group.Checkpoints.Want();
            return null;
        }
        try
        {
            return group.Machine.Store.OpenSnapshot() is { } source
                ? new BackupAnswer(BackupAnswerKind.Opened) { ConfirmedIndex = index, Source = source }
                : null;
        }
        catch (Exception refused) when (refused is IOException or StorageCorruptException)
        {
            return NotNow($"the checkpoint of shard {shard} cannot be opened: {refused.Message}");
        }
    }

    private void Propose(int shard, KnownContent known, Action<BackupAnswer> done)
    {
        var result = hosts.Of((ulong)shard).Group((ulong)shard) is { Raft.Role: RaftRole.Leader } group
            ? group.Propose(EntryCodec.Marker, new HashProposal(OnMarked), out _) : ProposeResult.NotLeader;
        if (result == ProposeResult.NotLeader)
            done(NotLed(shard));
        else if (result != ProposeResult.Ok)
            done(NotNow($"shard {shard} cannot accept entries now: {result}"));

        void OnMarked((ulong Index, ulong Hash)? marker)
        {
            if (marker is not var (index, hash))
                done(NotNow($"shard {shard} changed its leader during the request"));
            else if (known.Has(hash))
                done(new BackupAnswer(BackupAnswerKind.Unchanged) { ConfirmedIndex = index, ContentHash = hash });
            else
                AwaitCheckpoint(shard, index, done);
        }
    }

    private BackupAnswer NotLed(int shard) =>
        new(BackupAnswerKind.NotLed) { LeaderNode = hosts.Of((ulong)shard).Requests.LeaderOf(shard) };

    private static BackupAnswer NotNow(string reason) => new(BackupAnswerKind.NotNow) { Reason = reason };
}

/// <summary>What the caller of a backup has already, by content hash. <paramref name="IsAny"/>: whatever it is, it is
/// not wanted again.</summary>
public sealed record KnownContent(IReadOnlyList<ulong> Hashes, bool IsAny = false)
{
    public static readonly KnownContent None = new([]);

    public bool Has(ulong hash) => IsAny || Hashes.Contains(hash);
}

public enum BackupAnswerKind
{
    /// <summary>The checkpoint is open; whoever got the answer closes it.</summary>
    Opened,
    /// <summary>The content is what the caller has already.</summary>
    Unchanged,
    /// <summary>Another node leads the shard, or none.</summary>
    NotLed,
    /// <summary>It may be asked again.</summary>
    NotNow,
}

/// <summary>What a node has to offer to a backup of one of its shards.</summary>
public sealed record BackupAnswer(BackupAnswerKind Kind)
{
    /// <summary>Everything acknowledged before the question is at or below this index.</summary>
    public ulong ConfirmedIndex { get; init; }

    /// <summary>Of what has not changed.</summary>
    public ulong ContentHash { get; init; }

    /// <summary>The shard at the time of a cut. It may have been split or merged since.</summary>
    public ShardEntry? Shard { get; init; }

    public ISnapshotSource? Source { get; init; }

    /// <summary>Who leads, as far as this node knows; 0 = nobody.</summary>
    public int LeaderNode { get; init; }

    public string Reason { get; init; } = "";
}
