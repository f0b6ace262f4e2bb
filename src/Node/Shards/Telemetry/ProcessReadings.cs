using System.Globalization;
using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>Reads this process's counters: CPU from the runtime, memory and disk from /proc. On a system without
/// /proc disk counts as 0.</summary>
public sealed class ProcessReadings(string procDirectory = "/proc/self") : INodeReadings
{
    private readonly string _ioPath = Path.Combine(procDirectory, "io");
    private readonly CompilerCpu _compiler = new(procDirectory);

    /// <summary>The CPU time of the balancer's rounds so far.</summary>
    public Func<long> RoundMicros { get; init; } = static () => 0;

    public NodeReading Read()
    {
        // The compiler and the rounds take what clients leave, so they would fill a node that no move can relieve.
        var cpuMicros = (long)Environment.CpuUsage.TotalTime.TotalMicroseconds - _compiler.ReadMicros() - RoundMicros();
        var (read, written) = ReadDiskBytes();
        return new NodeReading(SystemClock.NowMicros, cpuMicros, Environment.WorkingSet)
        {
            DiskReadBytes = read,
            DiskWriteBytes = written,
        };
    }

    /// <summary>read_bytes and write_bytes: what reached the block layer, not what the page cache served. They are not
    /// readable inside some sandboxes; then disk is reported as 0.</summary>
    private (long Read, long Written) ReadDiskBytes()
    {
        string text;
        try
        {
            text = File.ReadAllText(_ioPath);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return (0, 0);
        }
        return (FieldOf(text, "read_bytes:"), FieldOf(text, "\nwrite_bytes:"));
    }

    private static long FieldOf(string text, string name)
    {
        var at = text.IndexOf(name, StringComparison.Ordinal);
        if (at < 0)
            return 0;
        var rest = text.AsSpan(at + name.Length);
        var end = rest.IndexOf('\n');
        var field = (end < 0 ? rest : rest[..end]).Trim();
        return long.TryParse(field, NumberStyles.None, CultureInfo.InvariantCulture, out var value) ? value : 0;
    }
}

/// <summary>Counters at one moment; rates are differences of two. <paramref name="MonotonicMicros"/> never jumps.
/// </summary>
public readonly record struct NodeReading(long MonotonicMicros, long CpuMicros, long MemoryBytes)
{
    public long DiskReadBytes { get; init; }
    public long DiskWriteBytes { get; init; }
}

/// <summary>Counters that the machine keeps about this node. The seam that makes the sampler testable.</summary>
public interface INodeReadings
{
    NodeReading Read();

    /// <summary>The time that threads have worked for a shard. Its meter uses the real clock, which the simulator must
    /// not depend on.</summary>
    long CpuMicrosOf(in ShardTotals shard) => shard.CpuMicros;
}
