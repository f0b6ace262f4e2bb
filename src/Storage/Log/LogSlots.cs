using System.Numerics;
using System.Runtime.CompilerServices;

namespace ShardStore.Storage.Log;

/// <summary>The slots of a stream's consecutive positions, in blocks of equal size. A stream grows by a hundred
/// thousand entries from one checkpoint to the next and is cut back then: its blocks go to whoever needs one
/// next.</summary>
internal sealed class LogSlots(LogSlotPool pool)
{
    private LogSlot[]?[] _blocks = new LogSlot[1][];

    public ulong First { get; private set; }
    public int Count { get; private set; }

    public ulong Last => First + (ulong)Count - 1;

    public bool Holds(ulong position) => position - First < (ulong)Count;

    /// <summary>The position must be held.</summary>
    public ref LogSlot this[ulong position] => ref BlockAt(NumberOf(position))![(int)position & LogSlotPool.InBlock];

    /// <summary>Makes sure that a position is held, and all between it and the others.</summary>
    public void Cover(ulong position)
    {
        if (Holds(position))
            return;
        if (Count > 0 && position == Last + 1 && NumberOf(position) == NumberOf(Last))
        {
            Count++;
            return;
        }
        var first = Count == 0 ? position : Math.Min(First, position);
        var last = Count == 0 ? position : Math.Max(Last, position);
        EnsureRoom(NumberOf(last) - NumberOf(first) + 1);
        (First, Count) = (first, checked((int)(last - first + 1)));
        for (var number = NumberOf(first); number <= NumberOf(last); number++)
            BlockAt(number) ??= pool.Take();
    }

    public void RemoveFirst()
    {
        Clear(First);
        First++;
        Count--;
        if (Count == 0 || NumberOf(First) != NumberOf(First - 1))
            GiveBack(NumberOf(First - 1));
    }

    public void RemoveLast()
    {
        var last = Last;
        Clear(last);
        Count--;
        if (Count == 0 || NumberOf(last) != NumberOf(last - 1))
            GiveBack(NumberOf(last));
    }

    private static ulong NumberOf(ulong position) => position / LogSlotPool.BlockSlots;

    private ref LogSlot[]? BlockAt(ulong number) => ref _blocks[(int)number & (_blocks.Length - 1)];

    private void Clear(ulong position)
    {
        ref var slot = ref this[position];
        slot.Release();
        slot = default;
    }

    private void GiveBack(ulong number)
    {
        pool.Return(BlockAt(number)!);
        BlockAt(number) = null;
    }

    private void EnsureRoom(ulong blocks)
    {
        if (blocks <= (ulong)_blocks.Length)
            return;
        var old = _blocks;
        _blocks = new LogSlot[checked((int)BitOperations.RoundUpToPowerOf2(blocks))][];
        for (var number = NumberOf(First); Count > 0 && number <= NumberOf(Last); number++)
            BlockAt(number) = old[(int)number & (old.Length - 1)];
    }
}

/// <summary>Empty blocks of all streams of a log.</summary>
internal sealed class LogSlotPool
{
    public const int BlockSlots = 128;
    public const int InBlock = BlockSlots - 1;

    /// <summary>Blocks kept, of 6 KiB each.</summary>
    private const int KeptMax = 4096;

    private readonly Stack<LogSlot[]> _free = new();
    private long _takenCount;

    public long TakenBytes => _takenCount * BlockSlots * Unsafe.SizeOf<LogSlot>();

    public LogSlot[] Take()
    {
        _takenCount++;
        return _free.TryPop(out var block) ? block : new LogSlot[BlockSlots];
    }

    public void Clear() => _free.Clear();

    public void Return(LogSlot[] block)
    {
        _takenCount--;
        if (_free.Count < KeptMax)
            _free.Push(block);
    }
}
