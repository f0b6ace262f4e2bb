using System.Diagnostics;
using System.Linq.Expressions;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Tests.Telemetry;

public sealed class CompilerCpuTests : IDisposable
{
    private readonly string _proc = Directory.CreateTempSubdirectory("shardstore-proc-").FullName;

    public void Dispose() => Directory.Delete(_proc, recursive: true);

    [Fact]
    public void The_compiler_of_this_runtime_is_found()
    {
        var (compiler, waited) = (new CompilerCpu("/proc/self"), Stopwatch.StartNew());
        // Code for a new value type is new code.
        for (var type = typeof(byte); compiler.ReadMicros() == 0; type = typeof(ValueTuple<>).MakeGenericType(type))
        {
            Assert.True(waited.Elapsed < TimeSpan.FromSeconds(60), "no thread of that name has worked");
            var list = (System.Collections.IList)Activator.CreateInstance(typeof(List<>).MakeGenericType(type))!;
            var value = Activator.CreateInstance(type);
            for (var calls = Stopwatch.StartNew(); calls.ElapsedMilliseconds < 500; list.Remove(value))
                list.Add(value);
        }
    }

    [Fact]
    public void Its_threads_add_up_also_when_they_have_ended_and_others_do_not_count()
    {
        var compiler = new CompilerCpu(_proc);
        Assert.Equal(0, compiler.ReadMicros());
        Run(7, ".NET TP Worker", 900);
        Run(8, ".NET Tiered JIT", 10);
        Assert.Equal(110_000, compiler.ReadMicros());
        Run(8, ".NET Tiered JIT", 30);
        Assert.Equal(310_000, compiler.ReadMicros());
        File.Delete(Path.Combine(_proc, "task", "8", "stat"));
        Run(9, ".NET Tiered JIT", 4);
        Assert.Equal(360_000, compiler.ReadMicros());
    }

    [Fact]
    public void It_and_the_rounds_of_the_balancer_are_no_load_of_a_node()
    {
        Run(8, ".NET Tiered JIT", 99);
        var before = (long)Environment.CpuUsage.TotalTime.TotalMicroseconds;
        var read = new ProcessReadings(_proc) { RoundMicros = () => 2_000_000 }.Read().CpuMicros;
        Assert.InRange(read + 3_000_000, before, (long)Environment.CpuUsage.TotalTime.TotalMicroseconds);
    }

    /// <summary>A thread has had so many ticks and one in the kernel, and a method was compiled.</summary>
    private void Run(int thread, string name, int ticks)
    {
        var folder = Directory.CreateDirectory(Path.Combine(_proc, "task", $"{thread}")).FullName;
        File.WriteAllText(
            Path.Combine(folder, "stat"), $"{thread} ({name}) S 1 2 2 0 -1 4194368 513 0 0 0 {ticks} 1 0 0 20 0 19\n");
        Expression.Lambda<Action>(Expression.Empty()).Compile()();
    }
}
