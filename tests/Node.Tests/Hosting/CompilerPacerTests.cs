using System.Runtime;
using ShardStore.Node.Hosting;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Tests.Hosting;

public sealed class CompilerPacerTests
{
    private const double Cores = 0.3;
    private const long StepMicros = 1_000, RunMicros = 10_000_000;

    private readonly ModelCompiler _compiler = new();

    [Theory]
    [InlineData(0.3)]
    [InlineData(0.6)]
    public void The_compiler_gets_much_of_the_spare_CPU_and_no_more(double clients)
    {
        var spare = CpuBudget.UsedShareMax - clients;
        Assert.InRange(ShareOfCompiler(Cores, clients), spare / 2, spare + 0.02);
    }

    [Fact]
    public void A_saturated_node_still_compiles() =>
        Assert.InRange(ShareOfCompiler(Cores, clients: 1), CompilerPacer.ShareMin / 2, 1.2 * CompilerPacer.ShareMin);

    [Theory]
    [InlineData(50_000, 1)]
    [InlineData(50_000, 8)]
    [InlineData(50_000, 40)]
    [InlineData(100_000, 8)]
    public void A_delay_outlasts_the_pauses_of_a_saturated_container(long periodMicros, int stepsPerMethod)
    {
        _compiler.StepsPerMethod = stepsPerMethod;
        var pacer = new CompilerPacer(_compiler, () => false);
        pacer.SetQuota(Cores);
        for (var period = 0L; period < RunMicros; period += periodMicros)
        {
            for (long now = period, used = 0; used < Cores * periodMicros; now += StepMicros)
            {
                pacer.Turn(now);
                used += _compiler.Step(now) ? 2 * StepMicros : StepMicros;
            }
        }
        Assert.InRange(
            _compiler.CpuMicros / (Cores * RunMicros), CompilerPacer.ShareMin / 3, 1.5 * CompilerPacer.ShareMin);
    }

    [Fact]
    public void Without_a_quota_the_compiler_is_never_delayed()
    {
        ShareOfCompiler(quota: null, clients: 1);
        Assert.Equal(0, _compiler.Delays);
    }

    [Fact]
    public void The_delays_stop_with_the_compilation()
    {
        _compiler.MethodsMax = 10;
        ShareOfCompiler(Cores, clients: 1);
        Assert.Equal(10, _compiler.Methods);
        Assert.InRange(_compiler.Delays, 1, 70);
    }

    [Fact]
    public void Each_delay_calls_a_method_that_the_runtime_has_not_seen()
    {
        var compiler = new TieredCompiler();
        for (var delay = 0; delay < 300; delay++)
        {
            var before = JitInfo.GetCompiledMethodCount(currentThread: true);
            compiler.Delay();
            Assert.True(JitInfo.GetCompiledMethodCount(currentThread: true) > before, $"delay {delay}");
        }
    }

    private double ShareOfCompiler(double? quota, double clients)
    {
        var budget = new CpuBudget(Cores);
        var now = 0L;
        var pacer = new CompilerPacer(_compiler, () => budget.HasSpare(
            WorkPriority.Copy, now, _compiler.CpuMicros + (long)(clients * Cores * now)));
        pacer.SetQuota(quota);
        for (; now < RunMicros; now += StepMicros)
        {
            _compiler.Step(now);
            pacer.Turn(now);
        }
        return _compiler.CpuMicros / (Cores * RunMicros);
    }

    /// <summary>Follows TieredCompilationManager in dotnet/runtime: a delay ends when the thread wakes up and finds
    /// that no method has been called for the first time during its sleep.</summary>
    private sealed class ModelCompiler : ITieredCompiler
    {
        private bool _isDelayed;
        private bool _isExtended;
        private long? _wakesAtMicros;
        private long? _beganAtMicros;
        private int _steps;

        public long MethodsMax { get; set; } = long.MaxValue;
        public int StepsPerMethod { get; set; } = 1;
        public int Delays { get; private set; }
        public long Methods { get; private set; }
        public long CompiledMicros { get; private set; }
        public long CpuMicros { get; private set; }
        public long DelayMicros => 25_000;

        public void Delay()
        {
            Delays++;
            _isExtended = _isDelayed;
            _isDelayed = true;
        }

        /// <summary>Returns whether the step used CPU.</summary>
        public bool Step(long nowMicros)
        {
            if (_beganAtMicros is null && (Sleeps(nowMicros) || Methods == MethodsMax))
                return false;
            _beganAtMicros ??= nowMicros;
            CpuMicros += StepMicros;
            if (++_steps % StepsPerMethod == 0)
            {
                Methods++;
                CompiledMicros += nowMicros + StepMicros - _beganAtMicros.Value;
                _beganAtMicros = null;
            }
            return true;
        }

        private bool Sleeps(long nowMicros)
        {
            if (nowMicros >= _wakesAtMicros)
            {
                _isDelayed = _isExtended;
                _isExtended = false;
                _wakesAtMicros = null;
            }
            if (_isDelayed)
                _wakesAtMicros ??= nowMicros + DelayMicros;
            return _isDelayed;
        }
    }
}
