using System.Diagnostics.CodeAnalysis;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>All that a command which only reads its keys can reach. It has no store, so it works on any event loop.
/// </summary>
public class ReadContext(KeyReader keys, int seed = 0)
{
    /// <summary>Held memory is taken from the reply's budget in steps of this size.</summary>
    private const int HeldStepBytes = 64 << 10;

    private CollectionPool? _collections;
    private RecordBuffer? _stringRoom;
    private int _stringBytes;

    // What the current command has counted against ElementsBytesMax, MemoryBytesMax and the reply's budget.
    private long _elementBytes;
    private long _limitedBytes;
    private long _heldBytes;
    private long _chargedBytes;

    public KeyReader Keys { get; } = keys;
    public long NowMs => Keys.NowMs;
    public RespWriter Reply { get; internal set; } = new();

    /// <summary>The <see cref="CommandLevel"/> at which the command was accepted. Entries of older releases must have
    /// the effect that they had there, which includes the replies of their reads, because sessions store those. A read
    /// outside the log always has the current level.</summary>
    public int Level { get => Keys.Level; internal set => Keys.Level = value; }

    /// <summary>Without this, the options that came after Redis 7.0 must fail as they do in older releases.</summary>
    internal bool HasNewerOptions => Features.NewerCommands.IsEnabledAt(Level);

    /// <summary>The most that a command may return or hold, because a collection may be larger than any buffer.
    /// </summary>
    internal long ElementsBytesMax { get; init; } = 512 << 20;

    /// <summary>The exception of the last read that failed in the current command.</summary>
    internal Exception? Failure { get; set; }

    /// <summary>The last error, if it was a <see cref="CommandException.IsRestriction">restriction</see>.</summary>
    internal string? Restriction { get; set; }

    /// <summary>It differs between replicas, so only reads may use it.</summary>
    internal Random Random
    {
        get
        {
            IsReplyLocal = true;
            return field ??= new Random(seed);
        }
    }

    /// <summary>Is set by a read whose reply may differ between replicas, and therefore must not be stored.</summary>
    internal bool IsReplyLocal { get; set; }

    /// <summary>The request is a read, whose result no other replica has to agree with.</summary>
    internal bool IsRead { get; set; }

    /// <summary>The current command is a write.</summary>
    internal bool IsWriting { get; set; }

    /// <inheritdoc cref="Invocation.MemoryBytesMax"/>
    internal int MemoryBytesMax { get; set; }

    /// <summary>The memory of this node may decide the outcome. That is never so while an entry is applied.</summary>
    private protected virtual bool MayRefuse => true;

    private CollectionPool Collections => _collections ??= new CollectionPool(Keys);

    /// <summary>Lets go of the last read's reply, which would otherwise outlive its connection.</summary>
    public void ForgetReply() => Reply = null!;

    /// <summary>Opens a key's collection until the command ends. A key that does not exist gives an empty one, and a
    /// key of another type than the given ones fails the command.</summary>
    internal Collection Open(ReadOnlySpan<byte> key, params ReadOnlySpan<KeyType> types)
    {
        if (!Keys.TryRead(key))
            return Create(key, types[0]);
        foreach (var type in types)
        {
            if (type == Keys.Record.Type)
                return OpenLastRead(key);
        }
        throw new CommandException(RespErrorText.WrongType);
    }

    internal Collection OpenLastRead(ReadOnlySpan<byte> key) =>
        Collections.Take().Load(key, Keys.Record).UseCache(RecordTag.VersionOf(Keys.Record.Sequence));

    /// <summary>An empty collection, which replaces whatever the key holds when it is saved.</summary>
    internal Collection Create(ReadOnlySpan<byte> key, KeyType type) => Collections.Take().Create(key, type);

    /// <summary>Room in which to put a paged string together. It is valid until the next call.</summary>
    internal Span<byte> StringRoom(int length)
    {
        HoldBuffer(Math.Max(0, length - _stringBytes));
        _stringBytes = Math.Max(_stringBytes, length);
        return (_stringRoom ??= new RecordBuffer()).Reset(length, expireAtMs: 0, sequence: 0);
    }

    /// <summary>Returns the open collections, so that a command which visits many keys holds one at a time.</summary>
    internal void CloseCollections() => _collections?.ReturnAll();

    /// <summary>Adds an element to the reply. This fails if the reply grows too large, so a command that removes
    /// several elements must write them all first.</summary>
    internal void WriteElement(ReadOnlySpan<byte> element)
    {
        CountElement(element.Length);
        if (IsWriting)
            CheckMemory(_limitedBytes += element.Length + WorkBudget.Element);
        Reply.WriteBulk(element);
    }

    /// <summary>Accounts for an element that the command writes to the reply itself.</summary>
    internal void CountElement(long bytes)
    {
        Keys.Budget.Charge(bytes);
        if ((_elementBytes += bytes + WorkBudget.Element) > ElementsBytesMax)
        {
            Refuse($"ERR the result exceeds {ElementsBytesMax >> 20} MiB; "
                + "request a smaller range or count, or use a SCAN command");
        }
        CheckReply();
    }

    /// <summary>Accounts for an element that the command keeps in memory.</summary>
    internal void Hold(long bytes)
    {
        CountElement(bytes);
        HoldBuffer(bytes + WorkBudget.Element);
    }

    /// <summary>Accounts for other memory that the command keeps until it ends.</summary>
    internal void HoldBuffer(long bytes)
    {
        CheckMemory(_limitedBytes += bytes);
        if ((_heldBytes += bytes) <= _chargedBytes + HeldStepBytes || !MayRefuse || Reply.Budget is not { } budget)
            return;
        if (_heldBytes > Reply.BytesMax || !budget.TryTake(_heldBytes - _chargedBytes, _heldBytes))
            Refuse(RespErrorText.NoReplyMemory(Reply, _heldBytes));
        _chargedBytes = _heldBytes;
    }

    /// <summary>Fails a command that is about to use this much memory, if its request may not.</summary>
    internal void CheckMemory(long bytes)
    {
        if (bytes > MemoryBytesMax && MemoryBytesMax > 0 && !IsRead)
        {
            Refuse($"ERR the command needs more than {MemoryBytesMax >> 20} MiB, the limit for the memory of the "
                + "smallest node; use a smaller count, range or value");
        }
    }

    /// <summary>Fails the command if the node has no memory for its reply, unless it is too late for that.</summary>
    internal void CheckReply()
    {
        if (Reply.IsDropped && MayRefuse)
            Refuse(RespErrorText.NoReplyMemory(Reply, Reply.Length));
    }

    /// <summary>Fails the command because it exceeds a limit that Redis does not have.</summary>
    [DoesNotReturn]
    internal virtual void Refuse(string error) => throw new CommandException(error);

    internal void EndCommand()
    {
        if (_chargedBytes > 0)
            Reply.Budget!.Return(_chargedBytes);
        (_elementBytes, _limitedBytes, _heldBytes, _chargedBytes, _stringBytes) = (0, 0, 0, 0, 0);
        _stringRoom?.Release();
        CloseCollections();
    }
}
