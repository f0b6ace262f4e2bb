using System.Buffers;

namespace ShardStore.Resp;

/// <summary>Owns the arguments of one request: one block of bytes and the ends of the arguments in it. Kept and
/// reused by its owner; the single copy a request is given on its way from the socket.</summary>
public sealed class RespArguments
{
    /// <summary>Larger blocks are given back on <see cref="Clear"/>. Unit: bytes.</summary>
    public const int KeptBytesMax = 64 * 1024;

    private const int KeptArgumentsMax = 1024;
    private const int AnnouncedFactor = 16;

    /// <summary>For a request above <see cref="ModestBytesMax"/>, room for more is taken only once this much has
    /// arrived, so that a server can pause it while it still holds little.</summary>
    private const int EarlyBytesMax = 128 << 10;

    private const int ModestBytesMax = 256 << 10;

    /// <summary>This object and the headers of its arrays.</summary>
    private const int OverheadBytes = 104;

    /// <summary>The pool keeps a block for each thread and several for each core, even when the heap is full.</summary>
    private const int PooledBytesMax = 4 << 20;

    private byte[] _bytes;
    private int[] _ends;
    private int _used;
    private bool _isRented;

    public RespArguments() => (_bytes, _ends) = (new byte[128], new int[8]);

    /// <summary>Makes a copy without spare room.</summary>
    public RespArguments(ArgumentList arguments)
    {
        _bytes = GC.AllocateUninitializedArray<byte>(arguments.Bytes.Length);
        _ends = new int[Math.Max(arguments.Count, 1)];
        AddAll(arguments);
    }

    public int Count { get; private set; }
    public int ByteCount => _used;

    /// <summary>The memory that this object occupies, including its spare room.</summary>
    public long MemoryBytes => OverheadBytes + _bytes.Length + ((long)sizeof(int) * _ends.Length);

    /// <summary>The size of the arguments that were left empty because the request is too large.</summary>
    public long SkippedBytes { get; internal set; }

    public ArgumentList List => new(_bytes, _ends.AsSpan(0, Count));
    public ReadOnlySpan<byte> this[int index] => List[index];

    public void Clear()
    {
        Count = 0;
        (_used, SkippedBytes) = (0, 0);
        if (_bytes.Length > KeptBytesMax)
        {
            ReturnBlock();
            _bytes = new byte[128];
        }
        if (_ends.Length > KeptArgumentsMax)
            _ends = new int[8];
    }

    public void Add(ReadOnlySpan<byte> argument)
    {
        Append(argument);
        EndArgument();
    }

    public void Add(long number)
    {
        Span<byte> digits = stackalloc byte[20];
        System.Buffers.Text.Utf8Formatter.TryFormat(number, digits, out var count);
        Add(digits[..count]);
    }

    public void AddAll(ArgumentList arguments)
    {
        for (var i = 0; i < arguments.Count; i++)
            Add(arguments[i]);
    }

    /// <summary>Adds bytes to the argument that is being received, of which <paramref name="left"/> are still to come.
    /// </summary>
    internal void Append(ReadOnlySpan<byte> part, long left = 0)
    {
        var needed = (long)_used + part.Length;
        // Room for all that was announced once a part of it is here: copying it again and again takes long.
        if (needed > _bytes.Length)
        {
            var wanted = needed + Math.Min(left, AnnouncedFactor * needed);
            Grow(needed <= EarlyBytesMax && needed + left > ModestBytesMax ? Math.Min(wanted, EarlyBytesMax) : wanted);
        }
        part.CopyTo(_bytes.AsSpan(_used));
        _used += part.Length;
    }

    private void Grow(long needed)
    {
        var length = checked((int)Math.Min(Math.Max(needed, _bytes.Length * 2L), Array.MaxLength));
        // Memory that is touched for the first time costs more than what is done with it.
        var isPooled = length is > KeptBytesMax and <= PooledBytesMax;
        var bytes = isPooled ? ArrayPool<byte>.Shared.Rent(length) : GC.AllocateUninitializedArray<byte>(length);
        _bytes.AsSpan(0, _used).CopyTo(bytes);
        ReturnBlock();
        (_bytes, _isRented) = (bytes, isPooled);
    }

    private void ReturnBlock()
    {
        if (_isRented)
            ArrayPool<byte>.Shared.Return(_bytes);
        _isRented = false;
    }

    internal void EndArgument()
    {
        if (Count == _ends.Length)
            Array.Resize(ref _ends, Count * 2);
        _ends[Count++] = _used;
    }
}
