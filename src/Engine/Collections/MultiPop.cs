using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>The arguments of LMPOP and ZMPOP: numkeys, the keys, the end to pop from, and COUNT.</summary>
internal readonly ref struct MultiPop
{
    public MultiPop(ArgumentList arguments, ReadOnlySpan<byte> front, ReadOnlySpan<byte> back)
    {
        var keys = Token.Integer(arguments[0], min: 1, "ERR numkeys should be greater than 0");
        CommandException.ThrowIf(keys > arguments.Count - 2);
        Keys = arguments.Slice(1, (int)keys);
        var options = arguments.Slice(1 + Keys.Count);
        IsFromBack = Token.Is(options[0], back);
        CommandException.ThrowIf(!IsFromBack && !Token.Is(options[0], front));
        var hasCount = options.Count >= 3 && Token.Is(options[1], "COUNT"u8);
        Count = hasCount ? Token.Integer(options[2], min: 1, "ERR count should be greater than 0") : 1;
        CommandException.ThrowIf(options.Count != (hasCount ? 3 : 1));
    }

    public ArgumentList Keys { get; }
    public bool IsFromBack { get; }
    public long Count { get; }

    /// <summary>Opens the first key that exists, and begins the reply with its name. If there is none, the reply is
    /// null.</summary>
    public Collection? OpenFirst(ShardContext context, KeyType type, out ReadOnlySpan<byte> key)
    {
        for (var i = 0; i < Keys.Count; i++)
        {
            context.CloseCollections();
            if (context.Open(key = Keys[i], type) is not { Exists: true } collection)
                continue;
            context.Reply.WriteArrayHeader(2);
            context.Reply.WriteBulk(key);
            return collection;
        }
        context.Reply.WriteNullArray();
        key = [];
        return null;
    }
}
