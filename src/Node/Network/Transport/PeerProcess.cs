namespace ShardStore.Node.Network.Transport;

/// <summary>Keeps a node's connection with the process that has it. A second process on a copy of its data directory
/// would vote twice in a term, and lack entries that the first has acknowledged. A restarted node looks the same until
/// TCP has found the old connection dead, so a rival is first only kept waiting. Thread-safe.</summary>
internal sealed class PeerProcess
{
    private readonly Lock _gate = new();
    private long _owner;
    private int _connections;
    private (long Process, long SinceMs) _rival;

    /// <summary>Returns null if the process may connect, and otherwise for how long it has been kept waiting.</summary>
    public long? WaitedMs(long process, long nowMs)
    {
        lock (_gate)
        {
            if (!IsTaken(process))
                return null;
            if (_rival.Process != process)
                _rival = (process, nowMs);
            return nowMs - _rival.SinceMs;
        }
    }

    /// <summary>Returns false if another process has connected meanwhile. Otherwise, call <see cref="Leave"/> later.
    /// </summary>
    public bool TryEnter(long process)
    {
        lock (_gate)
        {
            if (IsTaken(process))
                return false;
            _owner = process;
            _connections++;
            return true;
        }
    }

    public void Leave()
    {
        lock (_gate)
        {
            if (--_connections == 0)
                _rival = default;
        }
    }

    private bool IsTaken(long process) => _connections > 0 && _owner != 0 && process != 0 && process != _owner;
}
