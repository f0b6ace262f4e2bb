namespace ShardStore.Resp;

/// <summary>The memory that all replies of a node may use, from when they are built until they are sent. Thread-safe.
/// </summary>
public sealed class ReplyBudget(long bytesMax)
{
    /// <summary>Shorter replies are not counted, so they never fail and never touch the shared counter.</summary>
    public const int FreeBytes = 4 << 10;

    /// <summary>Larger replies leave a quarter of the budget to the ordinary ones.</summary>
    private const int OrdinaryBytesMax = 1 << 20;

    private const int SpareCount = 8;

    /// <summary>Buffers of large replies that have been sent. The first are probably still in a cache.</summary>
    private readonly byte[]?[] _spares = new byte[SpareCount][];

    private long _bytes;

    /// <summary>For replies that nobody reads. It has room for nothing.</summary>
    public static ReplyBudget None { get; } = new(0);

    public long BytesMax => bytesMax;
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Creates the buffer of a reply, or throws an <see cref="OutOfMemoryException"/>.</summary>
    public Func<int, byte[]> Allocate { get; init; } = static size => GC.AllocateUninitializedArray<byte>(size);

    /// <summary>The limit for a single reply.</summary>
    public int ReplyBytesMax { get; } = (int)Math.Min(bytesMax / 2, 1 << 30);

    /// <summary>A write that has been applied cannot be refused any more, so its reply may exceed the budget.</summary>
    internal long OverdraftLimit => bytesMax + (bytesMax / 2);

    /// <summary>Memory that is taken only because of an estimate must not crowd out real replies.</summary>
    internal long EstimateLimit => bytesMax / 2;

    /// <summary>Takes memory for a use that has <paramref name="totalBytes"/> afterward.</summary>
    public bool TryTake(long bytes, long totalBytes) =>
        TryTakeUpTo(bytes, totalBytes > OrdinaryBytesMax ? bytesMax - (bytesMax / 4) : bytesMax);

    public void Return(long bytes) => Interlocked.Add(ref _bytes, -bytes);

    /// <summary>Keeps a buffer that nothing refers to any more for the next reply. Such buffers are not counted, but
    /// together they stay below a quarter of the budget.</summary>
    public void Recycle(byte[] buffer)
    {
        if (buffer.Length <= Math.Min(OrdinaryBytesMax, bytesMax / (4 * SpareCount)))
            Volatile.Write(ref _spares[Math.Max(0, Array.IndexOf(_spares, null))], buffer);
    }

    /// <summary>Returns a buffer of that size, or of up to twice as much.</summary>
    internal byte[] NewBuffer(int size)
    {
        for (var i = 0; size > FreeBytes && i < SpareCount; i++)
        {
            if (Volatile.Read(ref _spares[i]) is { } spare && spare.Length >= size && spare.Length / 2 <= size
                && Interlocked.CompareExchange(ref _spares[i], null, spare) == spare)
                return spare;
        }
        return Allocate(size);
    }

    internal void Take(long bytes) => Interlocked.Add(ref _bytes, bytes);

    internal bool TryTakeUpTo(long bytes, long limit)
    {
        for (var used = Bytes; used + bytes <= limit; used = Bytes)
        {
            if (Interlocked.CompareExchange(ref _bytes, used + bytes, used) == used)
                return true;
        }
        return false;
    }
}
