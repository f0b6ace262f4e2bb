using System.Runtime.InteropServices;

namespace ShardStore.Storage.Segments;

/// <summary>Limits the segments that the stores of a process keep open for reading. It closes those that have not been
/// read lately, and they open again when they are needed. Thread-safe.</summary>
internal sealed partial class OpenSegments
{
    private const int OpenFilesResource = 7; // Linux: RLIMIT_NOFILE
    private const int CountMin = 8;

    /// <summary>The runtime, the Raft log and the peers need about this many files. Of the others, most are left to
    /// clients.</summary>
    private const int OtherFiles = 512;
    private const int LimitDivisor = 4;

    /// <summary>Bound the work of one call. After the first few files, even one that was read lately is closed.
    /// </summary>
    private const int SparedMax = 16;
    private const int ExaminedMax = 64;

    private readonly Lock _gate = new();
    private readonly LinkedList<SegmentHandle> _files = [];

    public static OpenSegments Shared { get; } = new();

    public int CountMax { get; set; } = GetLimit(OpenFilesResource, out Limit limit) != 0 ? CountMin
        : Math.Max(CountMin, ((int)Math.Min(limit.Soft, int.MaxValue) - OtherFiles) / LimitDivisor);

    public void Add(LinkedListNode<SegmentHandle> file)
    {
        Append(file);
        for (int examined = 0; examined < ExaminedMax && TakeExcess() is { } oldest; examined++)
        {
            if (!oldest.Value.TryClose(sparesUsed: examined < SparedMax))
                Append(oldest);
        }
    }

    public void Remove(LinkedListNode<SegmentHandle> file)
    {
        lock (_gate)
            file.List?.Remove(file);
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);

    private void Append(LinkedListNode<SegmentHandle> file)
    {
        lock (_gate)
        {
            if (file.List is null)
                _files.AddLast(file);
        }
    }

    private LinkedListNode<SegmentHandle>? TakeExcess()
    {
        lock (_gate)
        {
            if (_files.Count <= CountMax || _files.First is not { } oldest)
                return null;
            _files.Remove(oldest);
            return oldest;
        }
    }

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Limit(ulong Soft, ulong Hard);
}
