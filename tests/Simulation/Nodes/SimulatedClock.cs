using ShardStore.Node.Network.Clocks;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Nodes;

/// <summary>A machine's clocks: the monotonic one runs a little fast or slow, the wall clock is off and may jump. A
/// stall is a stop of the process in the middle of a turn: the reading jumps, the world does not know yet.</summary>
public sealed class SimulatedClock(SimulatedWorld world, double rate, long bootMicros) : IClock
{
    private const long EpochMs = 1_800_000_000_000;

    private long _frozenUntilMicros;

    /// <summary>How fast it runs; 1 = true time.</summary>
    public double Rate => rate;

    /// <summary>How far this turn has stalled. The node's output leaves that much later. Unit: microseconds.
    /// </summary>
    public long StallMicros { get; set; }

    /// <summary>Until when the process is stopped: what the simulator has it do before, it does then.</summary>
    public long StoppedUntilMicros { get; set; }

    /// <summary>Chance that reading the clock is followed by a stall.</summary>
    public double StallChance { get; set; }

    public long WallSkewMs { get; set; }

    public long MonotonicMicros
    {
        get
        {
            MayStall();
            return At(ProcessMicros);
        }
    }

    /// <summary>What a correct wall clock shows.</summary>
    public static long TrueMs(SimulatedWorld world) => EpochMs + (world.NowMicros / 1000);

    /// <summary>The process has died, perhaps in a stall or a pause, whose end nobody will see.</summary>
    public void Forget()
    {
        Miss(-Math.Max(0, _frozenUntilMicros - world.NowMicros));
        (StallMicros, StoppedUntilMicros, _frozenUntilMicros) = (0, 0, 0);
    }

    /// <summary>Stops the process and both clocks, as a hypervisor does when it pauses a virtual machine.</summary>
    public void Freeze(long micros)
    {
        _frozenUntilMicros = StoppedUntilMicros = ProcessMicros + micros;
        Miss(micros);
    }

    /// <summary>The monotonic clock as an onlooker sees it: looking stalls nobody.</summary>
    public long Reading => At(Math.Max(world.NowMicros + StallMicros, _frozenUntilMicros));

    public long WallMs
    {
        get
        {
            MayStall();
            return EpochMs + (ProcessMicros / 1000) + WallSkewMs;
        }
    }

    private long ProcessMicros => Math.Max(world.NowMicros + StallMicros, StoppedUntilMicros);

    /// <summary>True time until the monotonic clock shows <paramref name="micros"/>.</summary>
    public long Until(long micros) => (long)((micros - bootMicros) / rate) - world.NowMicros + 1;

    private long At(long trueMicros) => bootMicros + double.ConvertToIntegerNative<long>(trueMicros * rate);

    private void Miss(long micros)
    {
        bootMicros -= (long)(micros * rate);
        WallSkewMs -= micros / 1000;
    }

    private void MayStall()
    {
        if (StallChance == 0 || StallMicros != 0 || !world.Chance(StallChance))
            return;
        // Now and then it is not the process that stops, but the machine that sleeps.
        var isAsleep = world.Chance(0.1);
        StallMicros = isAsleep ? world.Between(1_500_000, 6_000_000) : world.Between(10_000, 1_500_000);
        world.Counters.Count(isAsleep ? "fault: machine suspended" : "fault: stall in a turn");
    }
}
