using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>A write from the replication stream.</summary>
/// <param name="Words">The command, with its name in upper case.</param>
/// <param name="Keys">Null if ShardStore does not know the command.</param>
/// <param name="Offset">The position in the stream after the command.</param>
/// <param name="CanReplay">It has the same effect in the cluster, as long as its keys have not expired.</param>
internal sealed record ReplicatedCommand(KvBytes[] Words, KvBytes[]? Keys, long Offset, bool CanReplay)
{
    public string Name { get; } = $"{Words[0]}";

    /// <summary>The keys whose previous values influence the result.</summary>
    public KvBytes[] Inputs => Name switch { "SET" or "DEL" => [], "RENAME" => Keys![..1], _ => Keys! };

    public bool IsOnHash => Name.StartsWith('H');

    public static KvBytes[] WordsOf(ArgumentList arguments)
    {
        var words = new KvBytes[arguments.Count];
        for (var i = 0; i < words.Length; i++)
            words[i] = arguments[i].ToArray();
        return words;
    }

    /// <summary>A command whose keys are independent becomes one command for each of them. Redis sends only those that
    /// had an effect, so their conditions are known to have held.</summary>
    public static IEnumerable<ReplicatedCommand> Of(string name, ArgumentList arguments, long offset)
    {
        KvBytes[] words = [name, .. WordsOf(arguments.Slice(1))];
        if (ShardCommands.Table.Resolve(arguments) is not { Keys.Length: > 0 } spec || !spec.TakesCount(words.Length))
            return [new(words, Keys: null, offset, CanReplay: false)];
        List<KvBytes> keys = [];
        foreach (var (index, _) in spec.KeysOf(arguments))
            keys.Add(words[index]);
        return name switch
        {
            "DEL" or "UNLINK" => keys.Select(key => Single("DEL", key)),
            "MSET" or "MSETNX" or "SETNX" => words[1..].Chunk(2).Select(pair => Single(["SET", .. pair])),
            "PEXPIREAT" => [Single(words[..3])],
            "RENAMENX" => [new(["RENAME", .. keys], [.. keys], offset, CanReplay: true)],
            "SET" when words.Length > 4 && Token.Is(arguments[3], "PXAT"u8) => [Single(words[..5])],
            "SET" when words[3..].All(word => Token.Is(word.Span, "NX"u8) || Token.Is(word.Span, "XX"u8)) =>
                [Single(words[..3])],
            "SET" => [Single(words) with { CanReplay = false }],
            _ => [new(words, [.. keys], offset, spec.IsWrite && !DependsOnTimeOrOtherKeys(name))],
        };

        ReplicatedCommand Single(params KvBytes[] single) => new(single, [single[1]], offset, CanReplay: true);
    }

    /// <summary>Returns the new expiry of the key, or null if the command does not change it.</summary>
    public Expiry? ExpiryAfter(Expiry before) => Name switch
    {
        "SET" when Words.Length > 3 => new(NumberAt(4), Expiry.Never),
        "SET" or "DEL" => Expiry.None,
        "PEXPIREAT" => before with { KeyMs = NumberAt(2) },
        "PERSIST" => before with { KeyMs = Expiry.Never },
        "HPEXPIREAT" => before with { FieldMs = Math.Min(before.FieldMs, NumberAt(2)) },
        _ => null,
    };

    /// <summary>A reply that has passed through Lua has only the precision of a double.</summary>
    public bool MayHaveMissedField(RespReply reply) => Name switch
    {
        "HPEXPIREAT" or "HPERSIST" => reply.Items.ToArray().Any(field => field.Integer < 0),
        "HINCRBY" => (double)reply.Integer == NumberAt(3),
        _ => false,
    };

    /// <summary>The payload of RESTORE may contain the expiry times of fields.</summary>
    private static bool DependsOnTimeOrOtherKeys(string name) => name.EndsWith("STORE", StringComparison.Ordinal)
        || name is "EXPIRE" or "PEXPIRE" or "EXPIREAT" or "SETEX" or "PSETEX" or "GETEX" or "COPY" or "SORT" or "BITOP"
            or "PFMERGE" or "GEORADIUS" or "GEORADIUSBYMEMBER" or "HEXPIRE" or "HPEXPIRE" or "HEXPIREAT" or "GETSET"
            or "HINCRBYFLOAT";

    private long NumberAt(int index) => Token.TryInteger(Words[index].Span, out var number) ? number : 0;
}
