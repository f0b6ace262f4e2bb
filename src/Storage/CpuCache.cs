using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace ShardStore.Storage;

/// <summary>
/// Starts to load memory into the processor's cache, so that several cache misses overlap. A prefetch never faults, so
/// nothing has to be pinned, and a wrong guess only costs time.
/// </summary>
public static unsafe class CpuCache
{
    public const int LineBytes = 64;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Prefetch(void* start, int lines = 1)
    {
        for (var line = 0; Sse.IsSupported && line < lines; line++)
            Sse.Prefetch0((byte*)start + (line * LineBytes));
    }

    /// <summary>
    /// The range may extend to the objects that were allocated right after this one, because the garbage collector
    /// keeps their order.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Prefetch(object? first, int lines) =>
        Prefetch((void*)Unsafe.As<object?, nint>(ref first), lines);
}
