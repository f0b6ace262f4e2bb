using System.Buffers;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Reads and compresses a checkpoint's chunks in the background, several at a time, and gives them out in
/// order. Its buffers are used again and again: memory that is touched for the first time costs more than the reading.
/// </summary>
public sealed class ChunkReadAhead(BackgroundRunner run, SnapshotKey key, ISnapshotSource source)
{
    /// <summary>Chunks that are being read, or wait to be sent.</summary>
    private const int ChunksMax = 12;

    private readonly Queue<Slot> _ahead = new();
    private readonly Stack<Slot> _free = new();
    private int _reading;
    private bool _closed;

    /// <summary>Called on the loop when another chunk is there, or with what went wrong.</summary>
    public required Action<Exception?> OnRead { get; init; }

    /// <summary>Number of the chunk that is read next.</summary>
    public int Next { get; private set; }

    /// <summary>The next message to send is still being read.</summary>
    public bool IsReading => _ahead.TryPeek(out var first) && !first.IsRead;

    /// <summary>The next message to send, if it is there.</summary>
    public bool TryPeek(out ReadOnlyMemory<byte> message)
    {
        var isThere = _ahead.TryPeek(out var first) && first.IsRead;
        message = isThere ? first!.Message.WrittenMemory : default;
        return isThere;
    }

    /// <summary>The message was sent, which copies it.</summary>
    public void Pop() => _free.Push(_ahead.Dequeue());

    /// <summary>Starts to read what there is room for, up to a chunk.</summary>
    public void ReadUpTo(int end)
    {
        while (Next < end && _ahead.Count < ChunksMax && _reading < ChunksMax)
            Read(Next++);
    }

    /// <summary>Goes on from another chunk: what was read ahead is not wanted any more.</summary>
    public void RestartAt(int chunk)
    {
        while (_ahead.TryDequeue(out var slot))
        {
            if (slot.IsRead)
                _free.Push(slot);
        }
        Next = chunk;
    }

    /// <summary>Closes the checkpoint as soon as nobody reads it.</summary>
    public void Close()
    {
        _closed = true;
        if (_reading == 0)
            source.Dispose();
    }

    private void Read(int number)
    {
        var slot = _free.TryPop(out var free) ? free : new Slot();
        slot.IsRead = false;
        SnapshotMessages.Chunk(slot.Message, key, number);
        _ahead.Enqueue(slot);
        _reading++;
        run(() => source.ReadChunk(number, slot.Message), failure => OnEnd(slot, failure));
    }

    private void OnEnd(Slot slot, Exception? failure)
    {
        _reading--;
        slot.IsRead = true;
        if (_closed)
            Close();
        else if (_ahead.Contains(slot))
            OnRead(failure);
        else
            _free.Push(slot);
    }

    private sealed class Slot
    {
        public ArrayBufferWriter<byte> Message { get; } = new();
        public bool IsRead { get; set; }
    }
}
