using System.Diagnostics;

namespace ShardStore.Scenarios.MoveSpeed;

/// <summary>What the disk can do: the files of a shard copied to another node's directory, each synced, nothing else.
/// </summary>
internal sealed record PlainCopy(long Bytes, double Seconds)
{
    private const int BlockBytes = 1 << 20;

    public double MbPerSecond => Bytes / 1e6 / Seconds;

    /// <summary>Copies all files below <paramref name="from"/>, and deletes the copy.</summary>
    public static PlainCopy Measure(string from, string toParent)
    {
        var copy = Path.Combine(toParent, "plain-copy");
        Directory.CreateDirectory(copy);
        var block = new byte[BlockBytes];
        var (bytes, number) = (0L, 0);
        var began = Stopwatch.GetTimestamp();
        foreach (var path in Directory.EnumerateFiles(from, "log.*", SearchOption.AllDirectories))
            bytes += CopyIfPresent(path, Path.Combine(copy, $"{number++}"), block);
        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        Directory.Delete(copy, recursive: true);
        return new PlainCopy(bytes, seconds);
    }

    /// <summary>The node may replace a segment by a compressed one at any time.</summary>
    private static long CopyIfPresent(string from, string to, byte[] block)
    {
        try
        {
            return CopyFile(from, to, block);
        }
        catch (FileNotFoundException)
        {
            return 0;
        }
    }

    private static long CopyFile(string from, string to, byte[] block)
    {
        using var source = File.OpenHandle(from, share: FileShare.ReadWrite | FileShare.Delete);
        using var target = new FileStream(to, FileMode.CreateNew, FileAccess.Write, FileShare.None, 0);
        for (var at = 0L; ;)
        {
            var got = RandomAccess.Read(source, block, at);
            if (got == 0)
                break;
            target.Write(block, 0, got);
            at += got;
        }
        target.Flush(flushToDisk: true);
        return target.Length;
    }
}
