using ShardStore.Client;
using ShardStore.Resp;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>One of the connections of a load: makes batches, when they are due or as fast as replies come, until the
/// time is over.</summary>
internal sealed class BenchWorker : IBenchCommands
{
    /// <summary>Most keys drawn to find one of the worker's own node.</summary>
    private const int DrawsMax = 10_000;

    /// <summary>A node may lead none of a few keys. Searching for each request would then limit the load.</summary>
    private const double SearchPauseSeconds = 0.1;

    private readonly BenchRun _run;
    private readonly int _number;
    private readonly Random _random;
    private readonly byte[] _value;
    private readonly byte[] _expected;
    private readonly NodeAddress? _node;
    private readonly RequestTimes _times;
    private double _nextDueS;
    private double _nextSearchS;

    internal BenchWorker(BenchRun run, int number)
    {
        _run = run;
        _number = number;
        _random = new Random(run.Options.Seed + number);
        Ledger = run.Options.Verify ? new WriteLedger() : null;
        _value = new byte[run.Options.ValueBytes];
        _expected = new byte[run.Options.ValueBytes];
        if (run.Options.RoundRobin)
            Endpoint = NodeAddress.Parse(run.Options.Endpoints[number % run.Options.Endpoints.Count]);
        if (run.Options.OneNodeEach)
        {
            var nodes = run.Topology.Masters();
            _node = nodes[number % nodes.Count];
        }
        _times = new RequestTimes(
            second => run.RateAt(second) / run.Options.Connections, run.Options.Seconds,
            (double)number / run.Options.Connections);
        _nextDueS = run.RateAt(0) > 0 ? _times.Next() : 0;
    }

    public NodeAddress? Endpoint { get; }

    /// <summary>What was written; null when nobody asked to verify.</summary>
    internal WriteLedger? Ledger { get; }

    public long Gather(List<BenchOperation> batch, long now)
    {
        var nowS = _run.SecondsAt(now);
        if (nowS >= _run.Options.Seconds)
            return IBenchCommands.Never;
        if (_run.RateAt(nowS) <= 0)
        {
            for (var i = 0; i < _run.Options.Pipeline; i++)
                Add(batch, now, nowS);
            return now;
        }
        while (_nextDueS <= nowS && batch.Count < _run.Options.Pipeline)
        {
            Add(batch, _run.TimestampAt(_nextDueS), _nextDueS);
            _nextDueS = _times.Next();
        }
        // Not past the end: a rate near nothing must not hold up the run. And never now: what is due within this tick
        // would be asked for again and again, at the same time.
        return Math.Max(now + 1, _run.TimestampAt(Math.Min(_nextDueS, _run.Options.Seconds)));
    }

    public int SlotOf(long key) => _run.SlotOf(key);

    public void Write(in BenchOperation operation, RespWriter output)
    {
        if (!operation.IsWrite && _run.MultiKeyGet is { } many)
        {
            many.Write(operation.Key, output);
            return;
        }
        Span<byte> name = stackalloc byte[BenchRun.KeyBytesMax];
        var length = _run.Keys.Format(operation.Key, name);
        if (_run.Options.Command is { } command)
        {
            command.Write(name[..length], _random, output);
            return;
        }
        output.WriteArrayHeader(operation.IsWrite ? 3 : 2);
        output.WriteBulk(operation.IsWrite ? "SET"u8 : "GET"u8);
        output.WriteBulk(name[..length]);
        if (!operation.IsWrite)
            return;
        if (Ledger is not null)
            WriteLedger.FillValue(operation.Key, operation.Sequence, _value);
        else
            _run.Values.Fill(operation.Key, _value);
        output.WriteBulk(_value);
    }

    public void OnDone(in BenchOperation operation, in BenchReply reply, long micros)
    {
        (operation.IsWrite ? _run.Tally.Writes : _run.Tally.Reads).Record(micros);
        if (operation.IsWrite)
            Ledger?.OnAcknowledged(operation.Key, operation.Sequence);
        if (_run.Options.CheckReplies)
            Check(operation, reply);
    }

    public void OnFailed(in BenchOperation operation, bool mayHaveRun)
    {
        if (operation.IsWrite)
            Ledger?.OnFailed(operation.Key, mayHaveRun);
    }

    private void Check(in BenchOperation operation, in BenchReply reply)
    {
        if (operation.IsWrite)
        {
            if (!reply.Bytes.SequenceEqual("OK"u8))
                _run.Tally.OnError("a SET was not answered with OK");
            return;
        }
        _run.Values.Fill(operation.Key, _expected);
        if (reply.IsNull)
            _run.Tally.OnError("a written key was not found");
        else if (!reply.Bytes.SequenceEqual(_expected))
            _run.Tally.OnError("a key had the value of another key");
    }

    private void Add(List<BenchOperation> batch, long dueTimestamp, double elapsedS)
    {
        var key = NextKey(elapsedS);
        var isWrite = _random.NextDouble() >= _run.Options.Reads;
        long sequence = 0;
        if (Ledger is not null && isWrite)
        {
            key = OwnKey(key);
            isWrite = Ledger.TryBegin(key, out sequence);
        }
        batch.Add(new BenchOperation(key, isWrite, dueTimestamp, sequence));
    }

    private long NextKey(double elapsedS)
    {
        var key = _run.Keys.NextKey(_random, elapsedS);
        if (_node is not { } node || elapsedS < _nextSearchS)
            return key;
        for (var draws = 1; draws < DrawsMax; draws++)
        {
            if (_run.Topology.OwnerOf(SlotOf(key)) == node)
                return key;
            key = _run.Keys.NextKey(_random, elapsedS);
        }
        _nextSearchS = elapsedS + SearchPauseSeconds;
        return key;
    }

    /// <summary>The nearest key that only this worker writes.</summary>
    private long OwnKey(long key)
    {
        var own = key - (key % _run.Options.Connections) + _number;
        return own < _run.Keys.KeyCount ? own : own - _run.Options.Connections;
    }
}
