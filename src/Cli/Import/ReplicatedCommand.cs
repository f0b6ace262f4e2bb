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
            "SET" => [Setting(words[1..3], words[3..])],
            "MSETEX" => words[2..].Chunk(2).Take(keys.Count)
                .Select(pair => Setting(pair, words[(2 + (2 * keys.Count))..])),
            "HSETEX" when Token.IndexOf(arguments, 2, "FIELDS"u8) is > 0 and var at => SettingFields(at),
            "XADD" => WithoutProducer(words) is { } add ? [Single(add)] : [],
            _ => [new(words, [.. keys], offset, spec.IsWrite && !DependsOnTimeOrOtherKeys(name))],
        };

        ReplicatedCommand Single(params KvBytes[] single) => new(single, [single[1]], offset, CanReplay: true);

        ReplicatedCommand Setting(KvBytes[] pair, KvBytes[] options) => FixedExpiry(options) is { } expiry
            ? Single(["SET", .. pair, .. expiry]) : Single(["SET", .. pair]) with { CanReplay = false };

        ReplicatedCommand[] SettingFields(int at) =>
            words[at..] is [_, var count, .. var pairs] && $"{count}" == $"{pairs.Length / 2.0}"
            && FixedExpiry(words[2..at]) is { } expiry
                ? [Single([.. words[..2], .. expiry, .. words[at..]])] : [Single(words) with { CanReplay = false }];
    }

    /// <summary>The database to which MOVE or COPY writes, if the command names one.</summary>
    public static ulong? DestinationOf(string name, ArgumentList arguments)
    {
        var at = name == "MOVE" ? 2 : 0;
        for (var i = 3; name == "COPY" && i < arguments.Count; i++)
            at = Token.Is(arguments[i], "DB"u8) ? i + 1 : at;
        return at > 0 && at < arguments.Count && ulong.TryParse(arguments[at], out var database) ? database : null;
    }

    /// <summary>Returns the new expiry of the key, or null if the command does not change it.</summary>
    public Expiry? ExpiryAfter(Expiry before) => Name switch
    {
        "SET" when Words.Length > 3 => new(NumberAt(4), Expiry.Never),
        "SET" or "DEL" => Expiry.None,
        "PEXPIREAT" => before with { KeyMs = NumberAt(2) },
        "PERSIST" => before with { KeyMs = Expiry.Never },
        "HPEXPIREAT" => before with { FieldMs = Math.Min(before.FieldMs, NumberAt(2)) },
        "HSETEX" when Words[2] == "PXAT" => before with { FieldMs = Math.Min(before.FieldMs, NumberAt(3)) },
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
            or "HINCRBYFLOAT" or "HGETEX" or "INCREX" or "DELEX" or "DELIFEQ" or "MOVE";

    /// <summary>Drops the conditions among the options. Returns null if anything but PXAT remains.</summary>
    private static KvBytes[]? FixedExpiry(KvBytes[] options)
    {
        KvBytes[] expiry = [];
        for (var at = 0; at < options.Length; at++)
        {
            var option = $"{options[at]}".ToUpperInvariant();
            if (option == "PXAT" && ++at < options.Length)
                expiry = [option, options[at]];
            else if (option is "IFEQ" or "IFNE" or "IFDEQ" or "IFDNE")
                at++;
            else if (option is not ("NX" or "XX" or "FNX" or "FXX"))
                return null;
        }
        return expiry;
    }

    /// <summary>Redis sends IDMP together with the ID that it has generated, which a client may not do. It also sends
    /// the duplicates that it has dropped, but without an ID, and for those this returns null.</summary>
    private static KvBytes[]? WithoutProducer(KvBytes[] add)
    {
        for (var at = 2; at + 2 < add.Length; at++)
        {
            var word = $"{add[at]}".ToUpperInvariant();
            if (word is "IDMP" or "IDMPAUTO")
                return WithoutProducer([.. add[..at], .. add[(at + (word == "IDMP" ? 3 : 2))..]]);
            if (word is "MAXLEN" or "MINID" or "LIMIT")
                at += add[at + 1].Span is [(byte)'=' or (byte)'~'] ? 2 : 1;
            else if (word is not [>= 'A', ..])
                return word == "*" ? null : add;
        }
        return add;
    }

    private long NumberAt(int index) => Token.TryInteger(Words[index].Span, out var number) ? number : 0;
}
