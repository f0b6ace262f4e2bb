namespace ShardStore.Node.Interfaces.Server;

/// <summary>Limits how many connections have a large request in memory, from its first megabyte until it is answered.
/// The others are not read until it is their turn. Thread-safe.</summary>
internal sealed class LargeRequests(long bytesMax)
{
    /// <summary>A connection needs a turn to receive more than this of one request.</summary>
    public const int LargeBytes = 1 << 20;

    /// <summary>The rest of a request is skipped, because a command of this size is refused anyway.</summary>
    public const int KeptBytesMax = 32 << 20;

    /// <summary>A write is copied when it is forwarded, encoded, split into entries, joined again and stored, and
    /// several of these copies exist at the same time.</summary>
    private const long BytesPerTurn = 4L * KeptBytesMax;

    private readonly Lock _gate = new();
    private readonly HashSet<RespConnection> _admitted = [];
    private readonly List<RespConnection> _waiting = [];
    private readonly long _admittedMax = Math.Max(1, bytesMax / BytesPerTurn);

    public bool AnyWaits
    {
        get
        {
            lock (_gate)
                return _waiting.Count > 0;
        }
    }

    /// <summary>If this returns false, the connection is posted when its turn has come.</summary>
    public bool TryEnter(RespConnection connection)
    {
        lock (_gate)
        {
            if (_admitted.Count < _admittedMax)
                _admitted.Add(connection);
            else if (!_admitted.Contains(connection) && !_waiting.Contains(connection))
                _waiting.Add(connection);
            return _admitted.Contains(connection);
        }
    }

    /// <summary>Ends the connection's turn or its wait.</summary>
    public void Leave(RespConnection connection)
    {
        RespConnection next;
        lock (_gate)
        {
            _waiting.Remove(connection);
            if (!_admitted.Remove(connection) || _waiting.Count == 0)
                return;
            _admitted.Add(next = _waiting[0]);
            _waiting.RemoveAt(0);
        }
        next.Post();
    }
}
