using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>A write from the replication stream.</summary>
/// <param name="Words">The command, with its name in upper case.</param>
/// <param name="Keys">Null if ShardStore does not know the command.</param>
/// <param name="Offset">The position in the stream after the command.</param>
/// <param name="CanReplay">It has the same effect in the cluster, even if it runs later.</param>
internal sealed record ReplicatedCommand(KvBytes[] Words, KvBytes[]? Keys, long Offset, bool CanReplay)
{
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
            "MSET" or "MSETNX" => words[1..].Chunk(2).Select(pair => Single(["SET", .. pair])),
            "PEXPIREAT" => [Single([.. words[..3], "XX"])],
            "SET" when words.Length > 3 && Token.Is(arguments[3], "PXAT"u8) => [Single(words)],
            "SET" when words.Length > 3 => [Single(words) with { CanReplay = false }],
            _ => [new(words, [.. keys], offset, spec.IsWrite && !DependsOnTimeOrOtherKeys(name))],
        };

        ReplicatedCommand Single(params KvBytes[] single) => new(single, [single[1]], offset, CanReplay: true);
    }

    /// <summary>The cluster expires keys by its own clock, so a key may be gone before the command arrives that has
    /// extended its life on the source. Later writes may even have created it again, without a TTL.</summary>
    public static bool MayHaveComeTooLate(KvBytes[] words, RespReply reply) => $"{words[0]}" switch
    {
        "PEXPIREAT" or "PERSIST" or "SMOVE" => reply.Integer == 0,
        "HPEXPIREAT" or "HPERSIST" => reply.Items.ToArray().Any(field => field.Integer < 0),
        "LMOVE" or "RPOPLPUSH" => reply.IsNull,
        _ => false,
    };

    private static bool DependsOnTimeOrOtherKeys(string name) => name.EndsWith("STORE", StringComparison.Ordinal)
        || name is "EXPIRE" or "PEXPIRE" or "EXPIREAT" or "SETEX" or "PSETEX" or "GETEX" or "COPY" or "SORT" or "BITOP"
            or "PFMERGE" or "GEORADIUS" or "GEORADIUSBYMEMBER";
}
