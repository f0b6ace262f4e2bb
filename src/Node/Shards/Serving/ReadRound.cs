using System.Runtime.InteropServices;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Serving;

/// <summary>The reads of a loop that share one question. See <see cref="ReadQuorums"/>. Owned and reused by the loop.
/// </summary>
internal sealed class ReadRound(int loop)
{
    private readonly List<ReadClaim> _claims = [];
    private readonly List<(ClientRequest? Read, ReadClaim Claim)> _reads = [];
    private readonly List<(IReadWaiter Waiter, int Start, int Count)> _waiters = [];
    private int _claimCount;

    public long Id { get; private set; }

    public long SentMicros { get; set; }

    /// <summary>How long the slowest node that was asked should take to answer.</summary>
    public long ExpectedMicros { get; set; }

    /// <summary>All voters were asked, and not only the nearest majority.</summary>
    public bool IsWidened { get; set; }

    public List<int> Asked { get; } = [];

    /// <summary>The nodes that have yet to answer.</summary>
    public List<int> Awaited { get; } = [];

    public int WaiterCount => _waiters.Count;

    public bool IsOver => _waiters.Count == 0;

    public Span<ReadClaim> Claims => CollectionsMarshal.AsSpan(_claims)[.._claimCount];

    public void Begin(long id)
    {
        (Id, ExpectedMicros, IsWidened, _claimCount) = (id, 0, false, 0);
        Asked.Clear();
        Awaited.Clear();
    }

    public ReadClaim AddClaim(int shardId, LeasedReads? replica, ReplicaView view, ulong appliedIndex)
    {
        if (_claimCount == _claims.Count)
            _claims.Add(new ReadClaim());
        var claim = _claims[_claimCount++];
        claim.Begin(Id, shardId, replica, view, appliedIndex);
        return claim;
    }

    /// <summary>Without a read, the waiter looks at the claim itself.</summary>
    public void Add(ClientRequest? read, ReadClaim claim, IReadWaiter waiter)
    {
        if (_waiters is [.., var last] && last.Waiter == waiter)
            _waiters[^1] = last with { Count = last.Count + 1 };
        else
            _waiters.Add((waiter, _reads.Count, 1));
        _reads.Add((read, claim));
    }

    public void OnAnswer(int node, ref MessageReader answer)
    {
        if (!Awaited.Remove(node))
            return;
        foreach (var claim in Claims)
        {
            var (replica, term) = ((ulong)answer.ReadNumber(), (ulong)answer.ReadNumber());
            claim.OnAnswer(new ReplicaId(replica), new Term(term), commitIndex: (ulong)answer.ReadNumber());
        }
    }

    public void FailUndecided()
    {
        foreach (var claim in Claims)
            claim.IsConfirmed ??= false;
    }

    /// <summary>A waiter does not wait for the shards of the others.</summary>
    public void EndDecided(long nowMicros)
    {
        var (isAllDecided, left) = (true, 0);
        foreach (var claim in Claims)
            isAllDecided &= claim.IsConfirmed is not null;
        for (var i = 0; i < _waiters.Count; i++)
        {
            var reads = CollectionsMarshal.AsSpan(_reads).Slice(_waiters[i].Start, _waiters[i].Count);
            if (!isAllDecided && !AreDecided(reads))
            {
                _waiters[left++] = _waiters[i];
                continue;
            }
            foreach (var (read, claim) in reads)
            {
                if (read is not null)
                    End(read, claim, nowMicros);
            }
            _waiters[i].Waiter.OnReadsEnded();
        }
        _waiters.RemoveRange(left, _waiters.Count - left);
        if (!IsOver)
            return;
        _reads.Clear();
        foreach (var claim in Claims)
            claim.Replica = null;
    }

    private static bool AreDecided(ReadOnlySpan<(ClientRequest? Read, ReadClaim Claim)> reads)
    {
        foreach (var (_, claim) in reads)
        {
            if (claim.IsConfirmed is null)
                return false;
        }
        return true;
    }

    private void End(ClientRequest read, ReadClaim claim, long nowMicros)
    {
        read.Forwarding.Unconfirmed = null;
        if (claim.IsConfirmed == true)
        {
            claim.Replica!.ReaderOf(loop).CountServed(read, nowMicros, claim.View.IsLeader);
            return;
        }
        read.DiscardReply();
        read.Outcome = RequestOutcome.Skipped;
    }
}
