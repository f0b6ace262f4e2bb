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
        Assert.InRange(_compiler.Delays, 1, 30);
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
        var pacer = new CompilerPacer(_compiler, () => budget.HasSpare(
            WorkPriority.Copy, _compiler.NowMicros,
            _compiler.CompiledMicros + (long)(clients * Cores * _compiler.NowMicros)));
        pacer.SetQuota(quota);
        while (_compiler.NowMicros < RunMicros)
        {
            _compiler.Step();
            pacer.Turn(_compiler.NowMicros);
        }
        return _compiler.CompiledMicros / (Cores * RunMicros);
    }

    /// <summary>Compiles one method in each step.</summary>
    private sealed class ModelCompiler : ITieredCompiler
    {
        private long _resumesAtMicros;

        public long MethodsMax { get; set; } = long.MaxValue;
        public long NowMicros { get; private set; }
        public int Delays { get; private set; }
        public long Methods { get; private set; }
        public long CompiledMicros => Methods * StepMicros;
        public long DelayMicros => 25_000;

        public void Delay()
        {
            Delays++;
            _resumesAtMicros = Math.Max(_resumesAtMicros, NowMicros) + DelayMicros;
        }

        public void Step()
        {
            Methods += NowMicros >= _resumesAtMicros && Methods < MethodsMax ? 1 : 0;
            NowMicros += StepMicros;
        }
    }
}
