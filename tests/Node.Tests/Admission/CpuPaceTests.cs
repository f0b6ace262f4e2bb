using ShardStore.Node.Interfaces.Server.Admission;

namespace ShardStore.Node.Tests.Admission;

public sealed class CpuPaceTests
{
    private const long StepMicros = 500;
    private const long PeriodMicros = 100_000;

    private readonly CpuPace _pace;
    private double? _cores = 0.3;
    private long _nowMicros = 1_000_000;
    private long _cpuMicros;

    public CpuPaceTests() => _pace = new(() => _cores, () => _cpuMicros);

    [Theory]
    [InlineData(0.3, 0)]
    [InlineData(0.3, 0.15)]
    [InlineData(0.8, 0.1)]
    public void No_period_uses_up_the_quota(double cores, double backgroundCores)
    {
        _cores = cores;
        var used = Enumerable.Range(0, 50).Select(_ => RunPeriod(backgroundCores)).ToList();
        Assert.InRange(used.Max(period => period.Cores), 0, cores);
        Assert.InRange(used.Average(period => period.Cores) / cores / CpuPace.UsedPart, 0.98, 1.02);
    }

    [Fact]
    public void Clients_get_turns_although_background_work_uses_the_whole_quota()
    {
        for (var i = 0; i < 20; i++)
            Assert.NotEqual(0, RunPeriod(backgroundCores: 0.5).Turns + RunPeriod(backgroundCores: 0.5).Turns);
    }

    [Fact]
    public void Nothing_pauses_after_the_quota_is_removed()
    {
        RunPeriod(backgroundCores: 0);
        _cores = null;
        var last = Enumerable.Range(0, 30).Select(_ => RunPeriod(backgroundCores: 0)).ToList()[^1];
        Assert.Equal(PeriodMicros / StepMicros, last.Turns);
    }

    /// <summary>The clients use a whole core whenever they may.</summary>
    private (double Cores, int Turns) RunPeriod(double backgroundCores)
    {
        var (before, turns) = (_cpuMicros, 0);
        for (var end = _nowMicros + PeriodMicros; _nowMicros < end; _nowMicros += StepMicros)
        {
            var isOpen = _pace.ResumeMicrosAt(_nowMicros) <= _nowMicros;
            _cpuMicros += (long)(StepMicros * (isOpen ? 1 : backgroundCores));
            turns += isOpen ? 1 : 0;
        }
        return ((double)(_cpuMicros - before) / PeriodMicros, turns);
    }
}
