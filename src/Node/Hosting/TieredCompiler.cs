using System.Globalization;
using System.Reflection;
using System.Runtime;

namespace ShardStore.Node.Hosting;

/// <summary>The thread on which .NET optimizes code that has become busy.</summary>
internal interface ITieredCompiler
{
    /// <summary>How many methods the process has compiled. It is cheap to read.</summary>
    long Methods { get; }

    /// <summary>How long that took, including the time in which the container was paused.</summary>
    long CompiledMicros { get; }

    long DelayMicros { get; }

    /// <summary>Suspends the thread for <see cref="DelayMicros"/> after its current method. Any number of calls during
    /// one such period add one more.</summary>
    void Delay();
}

/// <summary>The runtime has no interface to suspend its compiler, but it does so for its tiering delay whenever a
/// method is called for the first time (dotnet/runtime, docs/design/features/tiered-compilation.md). This class
/// therefore calls a new instantiation of an empty method.</summary>
internal sealed class TieredCompiler : ITieredCompiler
{
    private const string DelaySetting = "System.Runtime.TieredCompilation.CallCountingDelayMs";
    private const int DefaultDelayMs = 100;

    /// <summary>With a single processor, the runtime multiplies the delay by this hexadecimal variable.</summary>
    private const string FactorVariable = "DOTNET_TC_DelaySingleProcMultiplier";
    private const int DefaultFactor = 10;

    private static readonly MethodInfo s_empty =
        new Action(Empty<int, int, int, int>).Method.GetGenericMethodDefinition();

    /// <summary>Value types, because instantiations over classes share their code. They allow 65,536 delays, after
    /// which further ones have no effect.</summary>
    private static readonly Type[] s_arguments =
    [
        typeof(bool), typeof(char), typeof(sbyte), typeof(byte), typeof(short), typeof(ushort), typeof(int),
        typeof(uint), typeof(long), typeof(ulong), typeof(nint), typeof(nuint), typeof(float), typeof(double),
        typeof(decimal), typeof(Guid),
    ];

    private int _delays;

    public long Methods => JitInfo.GetCompiledMethodCount();

    public long CompiledMicros => (long)JitInfo.GetCompilationTime().TotalMicroseconds;

    public long DelayMicros { get; } =
        1000L * (int.TryParse(AppContext.GetData(DelaySetting) as string, out var delayMs) ? delayMs : DefaultDelayMs)
        * (Environment.ProcessorCount == 1 ? SingleProcessorFactor() : 1);

    public void Delay()
    {
        var number = _delays++;
        s_empty.MakeGenericMethod(Digit(0), Digit(1), Digit(2), Digit(3)).CreateDelegate<Action>()();

        Type Digit(int place) => s_arguments[(number >> (4 * place)) & 15];
    }

    private static int SingleProcessorFactor() =>
        int.TryParse(Environment.GetEnvironmentVariable(FactorVariable), NumberStyles.HexNumber, null, out var factor)
            ? factor
            : DefaultFactor;

    private static void Empty<T1, T2, T3, T4>()
    {
    }
}
