using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>CLIENT PAUSE: holds back the commands of this node's clients until a time. Thread-safe.</summary>
internal sealed class ClientPause(TimeProvider timers)
{
    /// <summary>The longest time that a timer accepts, which is about 49 days.</summary>
    private const long TimerMsMax = uint.MaxValue - 1;

    private readonly Lock _gate = new();
    private Pause? _current;

    public bool IsOn => Volatile.Read(ref _current) is not null;

    /// <summary>The node's keys must not expire or be evicted.</summary>
    public bool HoldsAllClients => Volatile.Read(ref _current)?.Scope.HoldsClusterPort == true;

    /// <summary>As in Redis, a second pause can only make the first one longer or stricter.</summary>
    public void Begin(long ms, PauseScope scope)
    {
        var length = TimeSpan.FromMilliseconds(Math.Min(ms, TimerMsMax));
        lock (_gate)
        {
            var (old, now) = (_current, timers.GetTimestamp());
            var left = old is null ? TimeSpan.Zero : old.Length - timers.GetElapsedTime(old.BegunAt, now);
            var pause = new Pause(now, left > length ? left : length, scope.Join(old?.Scope ?? default));
            pause.Waiting.AddRange(old?.Waiting ?? []);
            old?.Timer?.Dispose();
            Volatile.Write(ref _current, pause);
            pause.Timer = timers.CreateTimer(_ => End(pause), state: null, pause.Length, Timeout.InfiniteTimeSpan);
        }
    }

    public void End() => End(Volatile.Read(ref _current));

    /// <summary>Returns true if the command must wait. The callback, which must only post, is then called at the end of
    /// the pause. A pause of writes also holds whatever may contain one.</summary>
    public bool TryHold(ConnectionSession session, CommandSpec command, Action resume)
    {
        var mayWrite = session.Transaction.IsOpen
            ? command.Name == "exec" && session.Transaction.Queue.Any(static each => MayWrite(each.Spec))
            : MayWrite(command);
        lock (_gate)
        {
            if (_current is not { } pause || command.Name == "client|unpause" || !(pause.Scope.HoldsReads || mayWrite)
                || !(pause.Scope.HoldsClusterPort || session.IsStandalone))
                return false;
            pause.Waiting.Add(resume);
            return true;
        }
    }

    private static bool MayWrite(CommandSpec command) => command.Categories.HasFlag(CommandCategories.Write)
        || command.IsWrite || command.Name is "eval" or "evalsha" or "fcall" or "publish" or "spublish";

    private void End(Pause? pause)
    {
        lock (_gate)
        {
            if (pause is null || pause != _current)
                return;
            Volatile.Write(ref _current, null);
            pause.Timer?.Dispose();
        }
        pause.Waiting.ForEach(static resume => resume());
    }

    private sealed class Pause(long begunAt, TimeSpan length, PauseScope scope)
    {
        public long BegunAt => begunAt;
        public TimeSpan Length => length;
        public PauseScope Scope => scope;

        /// <summary>At most one for each connection.</summary>
        public List<Action> Waiting { get; } = [];

        public ITimer? Timer { get; set; }
    }
}

/// <summary>What a pause holds back in addition to the writes on the standalone port.</summary>
internal readonly record struct PauseScope(bool HoldsReads, bool HoldsClusterPort)
{
    public PauseScope Join(PauseScope other) =>
        new(HoldsReads || other.HoldsReads, HoldsClusterPort || other.HoldsClusterPort);
}
