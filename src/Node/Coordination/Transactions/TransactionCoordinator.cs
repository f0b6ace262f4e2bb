using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Coordination.Transactions;

/// <summary>Runs the requests of this node's clients that span shards. Those that arrive during one batch form the next
/// one, so they share its round trips and syncs, and do not conflict with each other even on a hot key. Reads have
/// their own batches, which need no disk. Owned by one loop.</summary>
internal sealed class TransactionCoordinator
{
    private const int BatchesMax = 1024;

    private readonly Lane _reads = new();
    private readonly Lane _writes = new();
    private readonly Queue<Action> _paused = new();
    private int _batches;
    private uint _sampled;
    private bool _isPosted;

    public TransactionCoordinator(IShardLoop loop, Forwarder forwarder, KeyEvents events)
    {
        (Loop, Forwarder, Events) = (loop, forwarder, events);
        loop.Ticked += _ =>
        {
            for (var left = _paused.Count; left > 0; left--)
                _paused.Dequeue()();
            StartBatches();
        };
    }

    public IShardLoop Loop { get; }

    public Forwarder Forwarder { get; }

    public KeyEvents Events { get; }

    public OpenCommits OpenCommits { get; } = new();

    public JointUseMeter JointUses { get; } = new();

    public long CompletedCount { get; set; }

    public long RetryCount { get; set; }

    /// <summary>How often a batch has started again with more requests.</summary>
    public long GrowthCount { get; set; }

    /// <summary>How often a batch has locked its keys before it ran.</summary>
    public long LockCount { get; set; }

    /// <summary>How often a batch has been executed, including the runs that were discarded.</summary>
    public long RunCount { get; set; }

    public long FetchedBytes { get; set; }

    /// <summary>The number of instances of <see cref="WaitingRun"/> that have not ended.</summary>
    public int WaitingRuns { get; set; }

    /// <summary>May be called on any thread.</summary>
    public void Submit(TransactionSubmission submission) => Loop.Post(() =>
    {
        (submission.IsWrite ? _writes : _reads).Waiting.Enqueue(submission);
        StartSoon();
    });

    /// <summary>Runs an action at the next tick.</summary>
    public void AfterPause(Action action) => _paused.Enqueue(action);

    private void StartSoon()
    {
        if (!_isPosted)
            Loop.Post(StartBatches);
        _isPosted = true;
    }

    private void StartBatches()
    {
        _isPosted = false;
        StartBatch(_reads);
        StartBatch(_writes);
    }

    private void StartBatch(Lane lane)
    {
        if (lane.Waiting.Count == 0 || _batches >= BatchesMax || lane.Newest is { IsSlow: false })
            return;
        var members = new BatchMembers(lane.Waiting);
        members.Fill();
        _batches++;
        lane.Newest = new TransactionBatch(this, members, batch =>
        {
            _batches--;
            if (lane.Newest == batch)
                lane.Newest = null;
            var requests = members.Requests;
            if (requests[(int)(_sampled++ % requests.Count)] is var sample && sample.Outcome == RequestOutcome.Answered)
                JointUses.Add(sample, weight: requests.Count, Forwarder.Map, Loop.NowMicros);
            members.Complete();
            StartSoon();
        });
        lane.Newest.Start();
    }

    private sealed class Lane
    {
        public Queue<TransactionSubmission> Waiting { get; } = new();

        public TransactionBatch? Newest { get; set; }
    }
}
