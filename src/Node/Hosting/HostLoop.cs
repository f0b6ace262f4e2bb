using System.Net.Sockets;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Hosting;

/// <summary>The thread that turns a host and serves a part of the node's sockets. If a turn throws, the node must stop:
/// its state can no longer be trusted.</summary>
public sealed class HostLoop : ILoopWork, IDisposable
{
    /// <summary>A turn that took longer is told: a quarter of the shortest sensible election timeout.</summary>
    private const long SlowTurnMicros = 250_000;

    /// <summary>Asking for the thread's CPU time is a system call: often enough for who samples it each
    /// second.</summary>
    private const long CpuPeriodMicros = 10_000;

    private readonly ReplicaHost _host;
    private long _cpuReadMicros;
    private TurnCost _spent;

    internal HostLoop(ReplicaHost host, EventLoop events)
    {
        _host = host;
        Events = events;
        events.Work = this;
    }

    /// <summary>CPU time of the loop's thread so far. Unit: microseconds.</summary>
    public long CpuMicros { get; private set; }

    /// <summary>Time that the loop was awake so far. Unit: microseconds. More than <see cref="CpuMicros"/> where the
    /// thread waited for a core.</summary>
    public long TurnMicros => Events.AwakeMicros;

    /// <summary>Raised on the loop after a turn that took too long.</summary>
    public event Action<TurnWatch, TurnCost>? SlowTurn;

    internal EventLoop Events { get; }

    /// <summary>Set on one loop of the process.</summary>
    internal CompilerPacer? Compiler { get; set; }

    bool ILoopWork.IsDue => !_host.Mailbox.IsEmpty || _host.HasWorkLeft || _host.NowMicros >= _host.NextTickMicros;

    int ILoopWork.SleepMsMax => (int)Math.Max(0, ((_host.NextTickMicros - _host.NowMicros) / 1000) + 1);

    public void Start() => Events.Start();

    /// <summary>Runs something on the loop and waits for it, at most <paramref name="timeout"/>.</summary>
    public async Task<T> AskAsync<T>(Func<T> question, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _host.Mailbox.Post(() =>
        {
            try
            {
                answer.TrySetResult(question());
            }
            // A bug in building a view fails the request that asked for it, not the node.
            catch (Exception failure) when (failure is not (RaftInvariantException or InvariantException)
                && !NodeFailure.IsOfTheWorld(failure))
            {
                answer.TrySetException(failure);
            }
        });
        return await answer.Task.WaitAsync(timeout, cancellation);
    }

    public void Dispose() => Events.Dispose();

    void ILoopWork.Turn()
    {
        // A round in which only sockets were served.
        if (!((ILoopWork)this).IsDue)
            return;
        _host.Turn(expectsInput: Events.HadEvents);
        Compiler?.Turn(_host.NowMicros);
        var isSlow = _host.Watch.LastMicros > SlowTurnMicros;
        if (!isSlow && _host.NowMicros - _cpuReadMicros < CpuPeriodMicros)
            return;
        _cpuReadMicros = _host.NowMicros;
        var spent = TurnCost.OfThisThread();
        if (isSlow)
            SlowTurn?.Invoke(_host.Watch, spent.Since(_spent));
        (_spent, CpuMicros) = (spent, spent.CpuMicros);
    }
}

/// <summary>Why a node ends.</summary>
internal static class NodeFailure
{
    /// <summary>Disk, network and foreign data: told in one line. Everything else is our bug and ends loudly.</summary>
    public static bool IsOfTheWorld(Exception failure) =>
        failure is IOException or SocketException or StorageCorruptException or UnauthorizedAccessException
            or StorageVersionException or FatalStorageException;

    public static IOException Explained(Exception failure, NodeOptions options) =>
        new($"node {options.Id}: {MessageOf(failure)}", failure);

    /// <summary>Corruption stops a node only if it cannot be repaired in place.</summary>
    public static string MessageOf(Exception failure) => failure is not StorageCorruptException ? failure.Message
        : $"{failure.Message}; this node cannot repair that: replace the node if its shards have other replicas, and "
            + "otherwise restore a backup";
}
