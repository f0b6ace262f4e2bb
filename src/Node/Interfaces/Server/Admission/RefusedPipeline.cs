namespace ShardStore.Node.Interfaces.Server.Admission;

/// <summary>Extends the refusal of a write to the rest of its pipeline, which may depend on it. RESP does not mark the
/// end of a pipeline, and a long one arrives in pieces. The errors are therefore held back until the client pauses:
/// whatever arrives before that was certainly sent without knowing of them. Owned by the connection's loop.</summary>
internal sealed class RefusedPipeline(RespConnection connection, long startMicros)
{
    private const long PauseMicros = 20_000;

    /// <summary>A connection that many threads share may never pause. Its tenant saves up the rate meanwhile.</summary>
    private const long HoldMicrosMax = 250_000;

    private ITimer? _timer;

    /// <summary>Whether more of the pipeline may follow. If so, the connection is visited again after a pause.
    /// </summary>
    public bool TryAwaitRest()
    {
        var (server, never) = (connection.Session.Server, Timeout.InfiniteTimeSpan);
        var endMicros = Math.Min(connection.Session.LastUsedMicros + PauseMicros, startMicros + HoldMicrosMax);
        var leftMicros = endMicros - server.NowMicros;
        if (leftMicros <= 0)
            return false;
        _timer ??= server.Options.Timers.CreateTimer(_ => connection.Post(), state: null, never, never);
        _timer.Change(TimeSpan.FromMilliseconds(1 + (leftMicros / 1000)), never);
        return true;
    }

    public void End() => _timer?.Dispose();
}
