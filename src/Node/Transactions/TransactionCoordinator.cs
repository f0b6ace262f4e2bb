using ShardStore.Node.Channels;
using ShardStore.Node.Forwarding;
using ShardStore.Node.Replication;
using ShardStore.Node.Requests;

namespace ShardStore.Node.Transactions;

/// <summary>Runs the requests of this node's clients that span shards. Those that arrive during one batch form the next
/// one, so they share its round trips and syncs, and do not conflict with each other even on a hot key. Reads have
/// their own batches, which need no disk. Owned by one loop.</summary>
internal sealed class TransactionCoordinator
{
    /// <summary>A batch that waits for a lock or a leader does not hold up the next one for longer.</summary>
    private const long OvertakeMicros = 50_000;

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

    public JointUseMeter JointUses { get; } = new();

    public long CompletedCount { get; set; }

    public long RetryCount { get; set; }

    /// <inheritdoc cref="RunAcrossShards"/>
    public void Submit(ClientRequest[] requests, Action done) => Loop.Post(() =>
    {
        var lane = Array.Exists(requests, static request => request.IsWrite) ? _writes : _reads;
        lane.Waiting.Enqueue((requests, done));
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
        if (lane.Waiting.Count == 0 || _batches >= BatchesMax
            || (lane.Newest is not null && Loop.NowMicros - lane.StartMicros < OvertakeMicros))
            return;
        var (requests, callbacks, bytes) = (new List<ClientRequest>(), new List<Action>(), 0L);
        while (lane.Waiting.TryPeek(out var next))
        {
            bytes += next.Requests.Sum(static request => request.PayloadBytes);
            if (requests.Count > 0 && (requests[0].RunsAlone || next.Requests[0].RunsAlone
                || (lane == _writes && requests[0].Writer != next.Requests[0].Writer)
                || requests.Count >= BatchRules.TransactionRequestsMax || bytes > BatchRules.TransactionBytesMax))
                break;
            requests.AddRange(lane.Waiting.Dequeue().Requests);
            callbacks.Add(next.Done);
        }
        (lane.Newest, lane.StartMicros) = (requests, Loop.NowMicros);
        _batches++;
        new TransactionBatch(this, requests, () =>
        {
            _batches--;
            if (lane.Newest == requests)
                lane.Newest = null;
            if (requests[(int)(_sampled++ % requests.Count)] is var sample && sample.Outcome == RequestOutcome.Answered)
                JointUses.Add(sample, weight: requests.Count, Forwarder.Map, Loop.NowMicros);
            callbacks.ForEach(static done => done());
            StartSoon();
        }).Start();
    }

    private sealed class Lane
    {
        public Queue<(ClientRequest[] Requests, Action Done)> Waiting { get; } = new();

        public List<ClientRequest>? Newest { get; set; }

        public long StartMicros { get; set; }
    }
}
