namespace ShardStore.Simulation.Nodes;

/// <summary>Timers that fire once, in virtual time, on a loop of one process.</summary>
internal sealed class SimulatedTimers(SimulatedNode node) : TimeProvider
{
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new OneShotTimer(node, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class OneShotTimer(SimulatedNode node, Action fire) : ITimer
    {
        private int _version;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            ArgumentOutOfRangeException.ThrowIfNotEqual(period, Timeout.InfiniteTimeSpan);
            var version = ++_version;
            if (dueTime == Timeout.InfiniteTimeSpan)
                return true;
            node.Later((long)(dueTime.TotalMicroseconds / node.Clock.Rate), () =>
            {
                if (version == _version)
                    node.OnLoop(_ => fire());
            });
            return true;
        }

        public void Dispose() => _version++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
