using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>All that a command which only reads its keys can reach. It has no store, so it works on any event loop.
/// </summary>
public class ReadContext(KeyReader keys, int seed = 0)
{
    /// <summary>A collection may be larger than any buffer. Unit: bytes.</summary>
    private const int ElementsBytesMax = 512 << 20;

    private CollectionPool? _collections;
    private long _elementBytes;

    public KeyReader Keys { get; } = keys;
    public long NowMs => Keys.NowMs;
    public RespWriter Reply { get; internal set; } = new();

    /// <summary>The <see cref="CommandLevel"/> at which the command was accepted. Entries of older releases must have
    /// the effect that they had there, which includes the replies of their reads, because sessions store those. A read
    /// outside the log always has the current level.</summary>
    public int Level { get; internal set; } = CommandLevel.Current;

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

    private CollectionPool Collections => _collections ??= new CollectionPool(Keys);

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

    internal Collection OpenLastRead(ReadOnlySpan<byte> key) => Collections.Take().Load(key, Keys.Record);

    /// <summary>An empty collection, which replaces whatever the key holds when it is saved.</summary>
    internal Collection Create(ReadOnlySpan<byte> key, KeyType type) => Collections.Take().Create(key, type);

    /// <summary>Adds an element to the reply. This fails if the reply grows too large, so a command that removes
    /// several elements must write them all first.</summary>
    internal void WriteElement(ReadOnlySpan<byte> element)
    {
        Hold(element.Length);
        Reply.WriteBulk(element);
    }

    /// <summary>Accounts for an element that the command keeps in memory.</summary>
    internal void Hold(long bytes)
    {
        Keys.Budget.Charge(bytes);
        if ((_elementBytes += bytes + WorkBudget.Element) > ElementsBytesMax)
        {
            throw new CommandException($"ERR the result exceeds {ElementsBytesMax >> 20} MiB; "
                + "request a smaller range or count, or use a SCAN command") { IsRestriction = true };
        }
    }

    internal void EndCommand()
    {
        if (_collections is null)
            return;
        _elementBytes = 0;
        _collections.ReturnAll();
    }
}
