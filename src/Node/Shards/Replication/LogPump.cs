using System.Runtime.InteropServices;
using ShardStore.Raft;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Group commit: while one batch is being synced, everything else that wants to be durable gathers in the
/// next. So one sync covers the pending work of all groups, and a busier node syncs bigger batches, not more
/// often. Owned by the loop.</summary>
public sealed class LogPump
{
    /// <summary>A sync costs as much CPU as dozens of writes, so a loop that is busy with input first takes that in. An
    /// idle loop never waits.</summary>
    private const long GatherMicrosMax = 200;

    private readonly ILogCommitter _committer;
    private readonly Action _tellLoop;
    private Round _filling = new();
    private Round _committing = new();
    private bool _busy;
    private long _busySinceMicros;
    private long? _gatherSinceMicros;

    /// <param name="committer">Makes batches durable.</param>
    /// <param name="postToLoop">Runs something on the loop. Any thread.</param>
    public LogPump(ILogCommitter committer, Action<Action> postToLoop)
    {
        _committer = committer;
        Action onCommitted = OnCommitted;
        _tellLoop = () => postToLoop(onCommitted);
    }

    /// <summary>Where groups write; taken away at the next <see cref="Submit"/>.</summary>
    public LogBatch Batch => _filling.Batch;

    /// <summary>A batch could be synced, but waits for one more turn.</summary>
    public bool IsGathering => _gatherSinceMicros is not null;

    public long CommittedBatches { get; private set; }

    /// <summary>How long the batch under way has taken; 0 when there is none. A disk that hangs shows here.</summary>
    public long BusyMicros(long nowMicros) => _busy ? nowMicros - _busySinceMicros : 0;

    /// <summary>Once <see cref="Batch"/> is durable, sends the acknowledgements of <paramref name="ready"/> and
    /// notifies its group.</summary>
    public void Add(ReplicaGroup group, Ready ready)
    {
        _filling.Readies.Add((group, ready.Number, ready.SendAfterPersist.Count));
        _filling.Messages.AddRange(ready.SendAfterPersist);
    }

    /// <summary>Calls back on the loop once all that is in <see cref="Batch"/> now is durable.</summary>
    public void WhenDurable(Action callback) => _filling.Callbacks.Add(callback);

    /// <summary>Hands the gathered batch over unless one is still under way. Called at the end of each turn.</summary>
    public void Submit(long nowMicros, bool expectsInput = false)
    {
        if (_busy || (Batch.Count == 0 && _filling.Readies.Count == 0 && _filling.Callbacks.Count == 0))
            return;
        if (expectsInput && nowMicros - (_gatherSinceMicros ??= nowMicros) < GatherMicrosMax)
            return;
        _gatherSinceMicros = null;
        (_filling, _committing) = (_committing, _filling);
        _busy = true;
        _busySinceMicros = nowMicros;
        _committer.Begin(_committing.Batch, _tellLoop);
    }

    private void OnCommitted()
    {
        _busy = false;
        CommittedBatches++;
        _committing.Batch.Clear();
        var messages = CollectionsMarshal.AsSpan(_committing.Messages);
        foreach (var (group, number, count) in _committing.Readies)
        {
            group.OnPersisted(number, messages[..count]);
            messages = messages[count..];
        }
        _committing.Readies.Clear();
        _committing.Messages.Clear();
        foreach (var callback in _committing.Callbacks)
            callback();
        _committing.Callbacks.Clear();
    }

    /// <summary>A batch and what waits for it.</summary>
    private sealed class Round
    {
        public LogBatch Batch { get; } = new();
        public List<(ReplicaGroup Group, ulong Number, int Messages)> Readies { get; } = [];
        public List<Message> Messages { get; } = [];
        public List<Action> Callbacks { get; } = [];
    }
}

/// <summary>Makes a batch durable in the background and then calls <c>done</c>, unless the node is stopping. Each loop
/// has at most one batch in progress. The simulator implements this to control the latency of the disk.</summary>
public interface ILogCommitter
{
    void Begin(LogBatch batch, Action done);
}
