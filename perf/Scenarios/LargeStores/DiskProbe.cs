using System.Diagnostics;

namespace ShardStore.Scenarios.LargeStores;

/// <summary>Syncs a small file over and over. No write to a node on the same disk can be faster than that.</summary>
internal sealed class DiskProbe : IDisposable
{
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(20);

    private readonly ManualResetEventSlim _stop = new();
    private readonly Thread _thread;

    public DiskProbe(string path)
    {
        _thread = new Thread(() => Run(path));
        _thread.Start();
    }

    public double LongestMs { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    public void Dispose()
    {
        _stop.Set();
        _thread.Join();
        _stop.Dispose();
    }

    private void Run(string path)
    {
        using var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write, options: FileOptions.DeleteOnClose);
        var sector = new byte[512];
        while (!_stop.Wait(s_period))
        {
            var started = Stopwatch.GetTimestamp();
            RandomAccess.Write(file, sector, fileOffset: 0);
            RandomAccess.FlushToDisk(file);
            LongestMs = Math.Max(LongestMs, Stopwatch.GetElapsedTime(started).TotalMilliseconds);
        }
    }
}
