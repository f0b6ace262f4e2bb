using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;

namespace ShardStore.Node.Control.Consensus;

/// <summary>Takes decided commands in their order and puts them through group 0 of this node, which has no other
/// member: so they are in the node's log before they count, and the state has checkpoints like any other. Owned by the
/// first loop.</summary>
internal sealed class DecidedCommands
{
    /// <summary>Newest commands that are kept for nodes that were away for a moment.</summary>
    private const int KeptMax = 5_000;

    /// <summary>Commands on their way through the log at a time.</summary>
    private const int UnderWayMax = 256;
    private const long KeptBytesMax = 16L << 20;

    private readonly ReplicaGroup _group;
    private readonly OrderedMachine _machine;
    private readonly Queue<(ulong Position, byte[] Command, IProposal Proposal)> _taken = new();
    private readonly Queue<Decided> _kept = new();
    private readonly PriorityQueue<TaskCompletionSource, ulong> _waiting = new();
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _underWay;
    private ulong _newestTaken;
    private ulong _newestLogged;
    private ulong _keptFrom;
    private long _keptBytes;

    /// <param name="group">Has no other member.</param>
    /// <param name="machine">Of the group.</param>
    /// <param name="pending">Entries that the group's log has and the machine has not yet.</param>
    public DecidedCommands(
        ReplicaGroup group, OrderedMachine machine, IEnumerable<ReadOnlyMemory<byte>> pending)
    {
        (_group, _machine) = (group, machine);
        _keptFrom = machine.Position;
        _newestTaken = _newestLogged = pending.Select(OrderedMachine.PositionOf).Append(_keptFrom).Max();
        machine.Applied += OnApplied;
        machine.Replaced += OnReplaced;
    }

    /// <summary>Of the newest command in the state.</summary>
    public ulong Position => _machine.Position;

    /// <summary>While a copy of the state takes the place of this one, what arrives waits.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Of the newest command in this node's log, which a damaged state may not have taken.</summary>
    public ulong NewestLogged => _newestLogged;

    /// <summary>Ends when the state has more.</summary>
    public Task Next => _next.Task;

    /// <summary>One after the other, from wherever they come; those that are known already are passed over.</summary>
    public void Take(ulong position, byte[] command, IProposal proposal)
    {
        if (position <= _newestTaken)
        {
            proposal.OnAbandoned();
            return;
        }
        _newestTaken = position;
        _taken.Enqueue((position, command, proposal));
        _underWay++;
        GoOn();
    }

    /// <summary>Ends when the state has everything up to there.</summary>
    public Task WhenAt(ulong position)
    {
        if (_machine.Position >= position)
            return Task.CompletedTask;
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting.Enqueue(reached, position);
        return reached.Task;
    }

    /// <summary>Ends when the state has all that was taken so far.</summary>
    public Task WhenSettled() => WhenAt(_newestTaken);

    /// <summary>For who brings commands: ends when the next one may come.</summary>
    public Task WhenRoom() => _underWay > UnderWayMax ? Next : Task.CompletedTask;

    /// <summary>At each tick: the group may have had no leader, or no room.</summary>
    public void GoOn()
    {
        while (!IsPaused && _taken.TryPeek(out var next))
        {
            var entry = OrderedMachine.Entry(next.Position, next.Command);
            if (_group.Propose(entry, next.Proposal, out _) != ProposeResult.Ok)
                return;
            _taken.Dequeue();
            _newestLogged = next.Position;
        }
    }

    /// <summary>What follows a position, oldest first, up to a number of bytes; null when that is no longer kept.
    /// </summary>
    public IReadOnlyList<Decided>? After(ulong position, long bytesMax)
    {
        if (position < _keptFrom)
            return null;
        if (position >= Position)
            return [];
        var found = new List<Decided>();
        foreach (var decided in _kept)
        {
            if (decided.Position <= position)
                continue;
            found.Add(decided);
            bytesMax -= decided.Command.Length;
            if (bytesMax < 0)
                break;
        }
        return found;
    }

    /// <summary>A node that lacks one of the commands up to a position gets a copy of the state from now on.</summary>
    public void ForgetThrough(ulong position)
    {
        while (_kept.TryPeek(out var oldest) && oldest.Position <= position)
            ForgetOldest();
    }

    private void OnApplied(ulong position, ReadOnlyMemory<byte> command)
    {
        // Some were in the log when the node started.
        _newestTaken = Math.Max(_newestTaken, position);
        _newestLogged = Math.Max(_newestLogged, position);
        _underWay = Math.Max(0, _underWay - 1);
        _kept.Enqueue(new Decided(position, command));
        _keptBytes += command.Length;
        while (_kept.Count > KeptMax || _keptBytes > KeptBytesMax)
            ForgetOldest();
        Tell();
    }

    private void ForgetOldest()
    {
        var oldest = _kept.Dequeue();
        _keptBytes -= oldest.Command.Length;
        _keptFrom = oldest.Position;
    }

    private void OnReplaced()
    {
        _kept.Clear();
        _keptBytes = 0;
        _newestLogged = _keptFrom = _machine.Position;
        _newestTaken = Math.Max(_newestTaken, _machine.Position);
        while (_taken.TryPeek(out var known) && known.Position <= _machine.Position)
            _taken.Dequeue().Proposal.OnAbandoned();
        _underWay = _taken.Count;
        Tell();
    }

    private void Tell()
    {
        while (_waiting.TryPeek(out var reached, out var position) && position <= _machine.Position)
        {
            _waiting.Dequeue();
            reached.SetResult();
        }
        _next.SetResult();
        _next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

/// <summary>A command and its place in the order. Positions grow and may leave numbers out.</summary>
internal readonly record struct Decided(ulong Position, ReadOnlyMemory<byte> Command);
