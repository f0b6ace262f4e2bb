using System.Collections.Immutable;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Hosting;

/// <summary>The threads of a node's loops, and how others ask them.</summary>
public sealed class NodeLoops : IDisposable
{
    private readonly ImmutableArray<(LoopCore Core, HostLoop Thread)> _loops;

    internal NodeLoops(NodeCore core, IReadOnlyList<EventLoop> events) =>
        _loops = [.. core.Loops.Select((loop, at) => (loop, new HostLoop(loop.Host, events[at])))];

    /// <summary>CPU time of all loops so far. Unit: microseconds.</summary>
    public long CpuMicros => _loops.Sum(loop => loop.Thread.CpuMicros);

    /// <summary>Time that the turns of all loops took so far. Unit: microseconds.</summary>
    public long TurnMicros => _loops.Sum(loop => loop.Thread.TurnMicros);

    /// <inheritdoc cref="HostLoop.SlowTurn"/>
    public event Action<TurnWatch, TurnCost> SlowTurn
    {
        add
        {
            foreach (var loop in _loops)
                loop.Thread.SlowTurn += value;
        }
        remove
        {
            foreach (var loop in _loops)
                loop.Thread.SlowTurn -= value;
        }
    }

    internal void Pace(CompilerPacer compiler) => _loops[0].Thread.Compiler = compiler;

    public void Start()
    {
        foreach (var loop in _loops)
            loop.Thread.Start();
    }

    /// <summary>Asks the first loop, which has the meta group, and waits at most <paramref name="timeout"/>.</summary>
    public Task<T> AskFirstAsync<T>(Func<T> question, TimeSpan timeout, CancellationToken cancellation = default) =>
        _loops[0].Thread.AskAsync(question, timeout, cancellation);

    /// <summary>Asks all loops at once. They answer from different moments.</summary>
    public Task<T[]> AskEachAsync<T>(
        Func<LoopCore, T> question, TimeSpan timeout, CancellationToken cancellation = default) =>
        Task.WhenAll(_loops.Select(loop => loop.Thread.AskAsync(() => question(loop.Core), timeout, cancellation)));

    public void Dispose()
    {
        foreach (var loop in _loops)
            loop.Thread.Dispose();
    }
}
