using System.Diagnostics;
using System.Net.Sockets;

namespace ShardStore.Scenarios.Tenants;

/// <summary>Connections that each send a pipeline, and send it again as soon as all its replies have arrived.</summary>
internal sealed class BulkLoad : IAsyncDisposable
{
    private readonly Task[] _connections;
    private readonly int _linesPerReply;
    private long _lines;
    private (long Lines, long Timestamp) _mark;
    private volatile bool _isStopping;

    public BulkLoad(IReadOnlyList<Target> targets, int connections, int depth, bool isWrite)
    {
        _linesPerReply = Target.LinesOf(isWrite);
        _connections = new Task[connections];
        for (var i = 0; i < connections; i++)
        {
            var (target, first) = (targets[i % targets.Count], i / targets.Count * depth);
            byte[] pipeline = [.. Enumerable.Range(first, depth).SelectMany(key => target.Command(key, isWrite))];
            var socket = target.Connect();
            _connections[i] = Task.Factory.StartNew(
                () => Run(socket, pipeline, depth * _linesPerReply), CancellationToken.None,
                TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        TakeRate();
    }

    /// <summary>Returns the replies per second since the last call.</summary>
    public double TakeRate()
    {
        var before = _mark;
        _mark = (Interlocked.Read(ref _lines), Stopwatch.GetTimestamp());
        return (_mark.Lines - before.Lines) / Stopwatch.GetElapsedTime(before.Timestamp, _mark.Timestamp).TotalSeconds
            / _linesPerReply;
    }

    /// <summary>Waits for the pipelines in progress.</summary>
    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await Task.WhenAll(_connections);
    }

    private void Run(Socket socket, byte[] pipeline, int lines)
    {
        using var owned = socket;
        var buffer = new byte[64 * 1024];
        do
        {
            socket.Send(pipeline);
            for (var left = lines; left > 0;)
            {
                var received = Target.ReceiveLines(socket, buffer);
                Interlocked.Add(ref _lines, received);
                left -= received;
            }
        }
        while (!_isStopping);
    }
}
