using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ShardStore.Storage.Files;

/// <summary>The system calls that .NET does not offer or whose errors it swallows: its flush returns normally when
/// fsync fails (seen with injected EIO on .NET 10.0), and it can neither sync a directory nor reserve space.</summary>
internal static partial class LibC
{
    private const int Eintr = 4;
    private const int Ewouldblock = 11;
    private const int LockExclusive = 2;
    private const int LockNonBlocking = 4;
    private const int ReadOnly = 0;
    private const int WriteOnly = 1;
    private const int WillNeed = 3;
    private const int DontNeed = 4;
    private const int PopulateWrite = 23;
    private const int WriteRangeAndWait = 7;
    private const int NotImplemented = 38;
    private const long WriteBackBytes = 512 << 10;
    private const int PunchHoleAndKeepSize = 3;
    private const int CloseOnExec = 0x80000;

    // O_DIRECT differs between architectures: asm/fcntl.h.
    private static readonly int s_direct =
        RuntimeInformation.ProcessArchitecture is Architecture.Arm64 or Architecture.Arm ? 0x10000 : 0x4000;

    /// <summary>Makes a file's bytes and length durable.</summary>
    /// <exception cref="FatalStorageException">The sync failed. It must never be tried again on the same file.
    /// </exception>
    public static void SyncFile(SafeFileHandle handle, string path)
    {
        while (Fdatasync(handle) != 0)
            EndUnlessInterrupted("fdatasync", path);
    }

    /// <summary>Like <see cref="SyncFile"/>, but hands the disk only a small piece at a time, so that the syncs of the
    /// Raft log do not queue behind megabytes. sync_file_range(2) consumes a write error, so its failure is final too.
    /// </summary>
    public static void SyncFileInPieces(SafeFileHandle handle, string path)
    {
        var length = RandomAccess.GetLength(handle);
        for (long offset = 0; length - offset > WriteBackBytes; offset += WriteBackBytes)
        {
            while (SyncFileRange(handle, offset, WriteBackBytes, WriteRangeAndWait) != 0
                && Marshal.GetLastPInvokeError() != NotImplemented)
                EndUnlessInterrupted("sync_file_range", path);
        }
        SyncFile(handle, path);
    }

    /// <summary>Writes a part of a file from the cache to the disk, without making it durable. The kernel reports a
    /// write error once to each descriptor, so this uses its own and leaves the error to the writer's sync.</summary>
    public static void WriteBack(string path, long offset, long length)
    {
        using var handle = TryOpenForWriting(path);
        if (handle is not null)
            _ = SyncFileRange(handle, offset, length, WriteRangeAndWait);
    }

    /// <summary>Makes a directory's entries durable: files created, renamed and deleted in it.</summary>
    /// <exception cref="FatalStorageException">The sync failed.</exception>
    public static void SyncDirectory(string path)
    {
        int descriptor;
        while ((descriptor = Open(path, ReadOnly | CloseOnExec)) < 0)
            EndUnlessInterrupted("open", path);
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        while (Fsync(handle) != 0)
            EndUnlessInterrupted("fsync", path);
    }

    /// <summary>False when another process, or another handle of this one, holds the lock. The lock ends with the
    /// handle, so also with the process.</summary>
    public static bool TryLock(SafeFileHandle handle, string path)
    {
        while (Flock(handle, LockExclusive | LockNonBlocking) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error == Ewouldblock)
                return false;
            if (error != Eintr)
                throw new IOException($"flock {path}: {Marshal.GetPInvokeErrorMessage(error)} (errno {error})");
        }
        return true;
    }

    /// <summary>For writes past the system's cache; null where the file system has no such thing.</summary>
    public static SafeFileHandle? TryOpenDirect(string path) => TryOpen(path, WriteOnly | s_direct);

    public static SafeFileHandle? TryOpenForReading(string path) => TryOpen(path, ReadOnly);

    public static SafeFileHandle? TryOpenForWriting(string path) => TryOpen(path, WriteOnly);

    /// <summary>Reserves space without a failed sync's consequences: nothing was promised yet.</summary>
    public static void Preallocate(SafeFileHandle handle, string path, long length)
    {
        int errno;
        do
        {
            // Unlike the others this call returns the error instead of setting errno.
            errno = PosixFallocate(handle, 0, length);
        }
        while (errno == Eintr);
        if (errno != 0)
            throw new IOException($"cannot reserve {length} bytes for {path} (errno {errno})", errno);
    }

    /// <summary>Drops clean pages of the file from the system's cache. After a failed sync the cache may hold what the
    /// disk does not: a restart must read the disk. Advice only, so its result does not matter.</summary>
    public static void ForgetCached(SafeFileHandle handle) => ForgetCached(handle, 0, 0);

    /// <summary>Returns false if the new name exists. File.Move checks that in a separate step, which can
    /// race.</summary>
    public static bool TryLink(string existing, string added)
    {
        const int alreadyExists = 17;
        if (Link(existing, added) == 0)
            return true;
        if (Marshal.GetLastPInvokeError() is var errno and not alreadyExists)
            throw new IOException($"cannot create the hard link {added}: {Marshal.GetPInvokeErrorMessage(errno)}");
        return false;
    }

    /// <summary>The same for a part; length 0 = to the end.</summary>
    public static void ForgetCached(SafeFileHandle handle, long offset, long length) =>
        _ = PosixFadvise(handle, offset, length, DontNeed);

    /// <summary>Starts to read a part of a file into the system's cache, without waiting for it.</summary>
    public static void ReadAhead(SafeFileHandle handle, long offset, long length) =>
        _ = PosixFadvise(handle, offset, length, WillNeed);

    /// <summary>Gives the memory of a pinned array back to the system, but for its ends; it reads as zeros then. Advice
    /// only, as above.</summary>
    public static unsafe void GiveBack(byte[] pinned)
    {
        fixed (byte* first = pinned)
            GiveBack((nint)first, pinned.Length);
    }

    /// <summary>The same for the whole pages within a range of memory.</summary>
    public static void GiveBack(nint address, long length) => Advise(address, length, DontNeed);

    /// <summary>Makes a range of memory resident in one call. Kernels before 5.14 ignore this advice.</summary>
    public static void Populate(nint address, long length) => Advise(address, length, PopulateWrite);

    public static void Advise(nint address, long length, int advice)
    {
        var page = (nuint)Environment.SystemPageSize;
        var (from, to) = (((nuint)address + page - 1) / page * page, ((nuint)address + (nuint)length) / page * page);
        if (from < to)
            _ = Madvise(from, to - from, advice);
    }

    /// <summary>Frees the disk space of a part of a file, if the file system supports that.</summary>
    public static void PunchHole(SafeFileHandle handle, long offset, long length) =>
        _ = Fallocate(handle, PunchHoleAndKeepSize, offset, length);

    private static SafeFileHandle? TryOpen(string path, int flags) =>
        Open(path, flags | CloseOnExec) is >= 0 and var descriptor ? new(descriptor, ownsHandle: true) : null;

    private static void EndUnlessInterrupted(string call, string path)
    {
        var error = Marshal.GetLastPInvokeError();
        if (error != Eintr)
            throw new FatalStorageException(call, path, error);
    }

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int Flock(SafeFileHandle handle, int operation);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Link(string existing, string added);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int Fdatasync(SafeFileHandle handle);

    [LibraryImport("libc", EntryPoint = "sync_file_range", SetLastError = true)]
    private static partial int SyncFileRange(SafeFileHandle handle, long offset, long length, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Fsync(SafeFileHandle handle);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int PosixFadvise(SafeFileHandle handle, long offset, long length, int advice);

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Madvise(nuint address, nuint length, int advice);

    [LibraryImport("libc", EntryPoint = "fallocate")]
    private static partial int Fallocate(SafeFileHandle handle, int mode, long offset, long length);

    [LibraryImport("libc", EntryPoint = "posix_fallocate")]
    private static partial int PosixFallocate(SafeFileHandle handle, long offset, long length);
}
