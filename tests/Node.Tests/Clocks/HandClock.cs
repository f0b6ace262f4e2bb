using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Tests.Clocks;

/// <summary>A machine's clocks, set by hand.</summary>
internal sealed class HandClock : IClock
{
    public const long Noon = 1_800_000_000_000;

    public long MonotonicMicros { get; private set; } = 5_000_000;

    /// <summary>By how much the time of day is wrong.</summary>
    public long WrongMs { get; set; }

    /// <summary>How long the thread has to wait when it reads the time of day next.</summary>
    public long WaitMs { get; set; }

    public long WallMs
    {
        get
        {
            Pass(WaitMs);
            WaitMs = 0;
            return TrueMs + WrongMs;
        }
    }

    public long TrueMs => Noon + (MonotonicMicros / 1_000);

    public void Pass(long milliseconds) => MonotonicMicros += milliseconds * 1_000;
}
