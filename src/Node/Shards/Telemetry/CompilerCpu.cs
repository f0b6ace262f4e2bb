using System.Globalization;
using System.Runtime;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>CPU time of the thread on which .NET optimizes code that has become busy. The runtime tells only how long
/// that lasted, which is far more where the thread waits for a core. For one thread at a time.</summary>
internal sealed class CompilerCpu(string procDirectory)
{
    private const string Name = "(.NET Tiered JIT) ";

    /// <summary>Fields of `stat` behind the name, in proc(5): utime and stime, in hundredths of a second.</summary>
    private const int UserField = 11;
    private const int SystemField = 12;
    private const long TickMicros = 10_000;

    private readonly string _tasks = Path.Combine(procDirectory, "task");
    private Dictionary<string, long> _ticksOfThreads = [];
    private long _ticks;
    private long _methods = -1;

    /// <summary>Since the start. The thread ends after four idle seconds and another comes when there is work, so this
    /// misses nothing if it is asked more often. 0 without /proc.</summary>
    public long ReadMicros()
    {
        var methods = JitInfo.GetCompiledMethodCount();
        if (methods != _methods)
        {
            // There is one such thread at a time, so the others are read only after it has exited.
            var threads = ReadThreads(_ticksOfThreads.Keys);
            if (threads.Count == 0)
                threads = ReadThreads(OrNull(() => Directory.GetDirectories(_tasks)) ?? []);
            _ticks += threads.Sum(thread => Math.Max(0, thread.Value - _ticksOfThreads.GetValueOrDefault(thread.Key)));
            (_methods, _ticksOfThreads) = (methods, threads);
        }
        return _ticks * TickMicros;
    }

    private static Dictionary<string, long> ReadThreads(IEnumerable<string> directories)
    {
        var threads = new Dictionary<string, long>();
        foreach (var thread in directories)
        {
            if (OrNull(() => File.ReadAllText(Path.Combine(thread, "stat")))?.Split(Name) is not [_, var rest])
                continue;
            var fields = rest.Split(' ');
            threads[thread] = long.Parse(fields[UserField], CultureInfo.InvariantCulture)
                + long.Parse(fields[SystemField], CultureInfo.InvariantCulture);
        }
        return threads;
    }

    /// <summary>A thread may have ended just now.</summary>
    private static T? OrNull<T>(Func<T> read) where T : class
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
