using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ShardStore.Storage.Files;

/// <summary>Writes whole blocks past the system's cache: what nobody reads again soon need not be copied there, and a
/// sync finds it written already. Opened when it is first needed. Used by one thread at a time.</summary>
internal sealed class DirectWriter(string path) : IDisposable
{
    /// <summary>Below it the copy costs less than the wait.</summary>
    public const int BytesMin = 1 << 20;

    /// <summary>Place, length and memory must be multiples of the disk's block size, which is at most that.</summary>
    public const int BlockBytes = 4096;

    public const int PieceBytes = 1 << 20;
    private const int InvalidArgument = 22;

    [ThreadStatic]
    private static byte[]? t_pinned;

    private SafeFileHandle? _handle;

    /// <summary>The calling thread's aligned buffer of <see cref="PieceBytes"/>.</summary>
    public static Span<byte> Buffer
    {
        get
        {
            t_pinned ??= GC.AllocateUninitializedArray<byte>(PieceBytes + BlockBytes, pinned: true);
            long address = Marshal.UnsafeAddrOfPinnedArrayElement(t_pinned, 0);
            return t_pinned.AsSpan((int)(Align(address) - address), PieceBytes);
        }
    }

    /// <summary>The file system or its disk does not support direct writes.</summary>
    public bool IsRefused { get; private set; }

    public static long Align(long offset) => AlignDown(offset + BlockBytes - 1);

    public static long AlignDown(long offset) => offset & -BlockBytes;

    /// <summary>False if direct writes are refused. The caller then writes the same bytes through the cache.</summary>
    public bool TryWrite(long offset, ReadOnlySpan<byte> bytes)
    {
        for (var done = 0; done < bytes.Length && !IsRefused; done += PieceBytes)
        {
            var piece = bytes.Slice(done, Math.Min(PieceBytes, bytes.Length - done));
            piece.CopyTo(Buffer);
            TryWriteBuffer(offset + done, piece.Length);
        }
        return !IsRefused;
    }

    /// <summary>The same for the first bytes of <see cref="Buffer"/>.</summary>
    public bool TryWriteBuffer(long offset, int length)
    {
        _handle ??= IsRefused ? null : LibC.TryOpenDirect(path);
        IsRefused |= _handle is null;
        try
        {
            if (!IsRefused)
                RandomAccess.Write(_handle!, Buffer[..length], offset);
        }
        catch (IOException failure) when (failure.HResult == InvalidArgument)
        {
            // The disk has larger blocks.
            IsRefused = true;
        }
        return !IsRefused;
    }

    public void Dispose() => _handle?.Dispose();
}
