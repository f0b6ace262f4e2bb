using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ShardStore.Storage.Files;

/// <summary>Frees a large file in small steps. Where the file system discards freed blocks, freeing 64 MiB at once
/// occupies the disk for about 50 ms, and every write of a client waits for that.</summary>
internal static partial class DeletedFile
{
    public const int StepBytes = 2 << 20;

    private const int SetLease = 1024;
    private const int WriteLease = 1;
    private const int NoLease = 2;
    private const int EmptyPath = 0x1000;
    private const uint LinkCountField = 0x4;
    private const uint SizeField = 0x200;

    /// <summary>Takes over a handle that is open for writing. The deletion must be durable, because a file that a
    /// power failure brings back must be whole.</summary>
    public static void Free(SafeFileHandle file)
    {
        var steps = (int)(RandomAccess.GetLength(file) / StepBytes);
        Reclaimer.Queue([.. Enumerable.Repeat<Action>(() => Shrink(file), steps), file.Dispose]);
    }

    /// <summary>Does nothing while another handle or a hard link can still reach the content.</summary>
    public static void Shrink(SafeFileHandle file)
    {
        const uint fields = LinkCountField | SizeField;
        if (Statx(file, "", EmptyPath, fields, out var status) != 0 || (status.Fields & fields) != fields
            || status.LinkCount != 0)
            return;
        // The kernel grants a write lease only if no other descriptor is open for the file; see fcntl(2).
        if (Fcntl(file, SetLease, WriteLease) != 0)
            return;
        _ = Fcntl(file, SetLease, NoLease);
        _ = Ftruncate(file, Math.Max(0, status.Size - StepBytes));
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(SafeFileHandle file, string path, int flags, uint fields, out FileStatus status);

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int Fcntl(SafeFileHandle file, int command, nint argument);

    [LibraryImport("libc", EntryPoint = "ftruncate")]
    private static partial int Ftruncate(SafeFileHandle file, long length);

    /// <summary>struct statx, which is the same on all architectures; see statx(2).</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private readonly struct FileStatus
    {
        [FieldOffset(0)]
        public readonly uint Fields;

        [FieldOffset(16)]
        public readonly uint LinkCount;

        [FieldOffset(40)]
        public readonly long Size;
    }
}
