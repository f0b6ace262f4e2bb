using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>Counts the answers that a connection collects in a row, and notes what was slow.</summary>
internal struct AnswerCounts(ConnectionSession session)
{
    private readonly ServerState _server = session.Server;
    private long _nowMicros;
    private int _hits;
    private int _misses;

    /// <summary>When the first answer was added.</summary>
    public readonly long NowMicros => _nowMicros;

    /// <summary>The part that belongs to the node which has executed the request. Called on a loop.</summary>
    public static void AddServed(ServerState server, ClientRequest request, long nowMicros)
    {
        if (request.Forwarding.WasForwarded)
            return;
        if (request.Outcome == RequestOutcome.Answered)
            request.Script?.Finish();
        if (request.Failure is { } failure)
            server.Live.Failures.Report(request.Connection.Called.Name, failure);
        if (request.MissedKeys is { } missed)
        {
            foreach (var (database, key) in missed)
                server.Live.Events.Notify(database, KeyEventKinds.Missed, "keymiss"u8, key);
        }
        if (request.IsError)
            return;
        server.KeyTraffic.Add(request, nowMicros);
        server.Options.KeyUses?.OnServed(request);
    }

    public void Add(ClientRequest request)
    {
        if (_nowMicros == 0)
            _nowMicros = _server.NowMicros;
        var isError = request.IsError;
        if (isError)
        {
            TransactionExec.ExplainRefusal(request);
            _server.CountError(request.Reply.Written);
        }
        AddServed(_server, request, _nowMicros);
        _hits += request.KeysFound;
        _misses += request.KeysMissed;
        // Those that were refused have none.
        if (request.Connection.Called.Ordinal == 0)
            return;
        var micros = _nowMicros - request.Connection.ReceivedMicros;
        _server.Calls.CountAnswer(session.LoopIndex, request.Connection.Called, micros, isError);
        var live = _server.Live;
        if (micros >= live.SlowMicrosMin && live.SlowMicrosMin >= 0)
            _server.SlowLog.Add(request, session, micros, live.SlowLogLengthMax);
        live.LargeRequestLog.Offer(request, session, request.Arguments.ByteCount);
        live.LargeReplyLog.Offer(request, session, request.Reply.Length);
        if (live.LatencyMsMin > 0 && micros / 1000 >= live.LatencyMsMin)
            _server.Latency.Add(
                request.Connection.Called.Has(CommandFlags.Fast) ? "fast-command" : "command", micros / 1000);
    }

    public readonly void End() => _server.Traffic.AddLookups(_hits, _misses);
}
