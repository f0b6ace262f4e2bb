namespace ShardStore.Node.Tests.Commands;

/// <summary>Random commands on collections that grow to many pages and shrink again. A few use a key of the wrong type
/// or an invalid argument.</summary>
internal sealed class CollectionScriptGenerator(Random random, int members)
{
    private string H => Key("h");
    private string S => Key("s");
    private string L => Key("l");
    private string Z => Key("z");
    private string Any => Pick(H, S, L, Z, "text");
    private string End => OrBad(Pick("left", "right"));
    private string Count => OrBad($"{random.Next(Rarely ? members : 4)}");
    private string Index => OrBad($"{random.Next(-members, members) / random.Next(1, 9)}");
    private string Bound => Pick("", "(") + Score;
    private string Lex => OrBad(Pick("-", "+", "[" + Member, "(" + Member, "[" + Member));
    private string Limit => Pick("", $"limit {Count} {Count}", $"limit {Index} -1");
    private string Scores => Pick("", "withscores");
    private string Weights => Pick("", "weights 2 0.5", "aggregate min", "weights 1 3 aggregate max", "weights 1");
    private bool Rarely => random.Next(30) == 0;

    private string Score => Rarely ? Pick("inf", "-inf", "+inf", "1e100", "0.00001234", "9007199254740993", "nan", "x")
        : Pick($"{random.Next(-5, 50)}", $"{random.Next(50)}.{random.Next(10)}");

    /// <summary>Some are longer than a page, and have a long prefix in common.</summary>
    private string Member => random.Next(members) switch
    {
        var number when number % 41 == 7 => new string('p', 1500) + number,
        var number when number % 3 == 0 => $"{number}",
        var number => $"member-{number}{new string('x', number % 50)}",
    };

    public string Next() => random.Next(41) switch
    {
        < 8 => Hash(),
        < 16 => Set(),
        < 26 => List(),
        < 40 => SortedSet(),
        _ => Pick($"del {Any}", $"rename {H} {H}", $"rename {Z} {Z}", $"copy {L} {L} replace", $"type {Any}",
            $"get {Any}", $"mget {Any} text", $"append {Any} a", $"incr {H}", $"set {Any} a get", $"getdel {Any}",
            $"expireat {Any} 4102444800", $"expiretime {Any}", $"persist {Any}", $"lcs {Any} text", $"setnx {Any} a",
            $"bitop or text {Any}", $"getex {Any}", $"setbit {S} 1 1", "dbsize", $"del {Any} {Any}"),
    };

    private string Hash() => random.Next(10) switch
    {
        < 2 => $"{Pick("hset", "hmset")} {H} {Many(() => $"{Member} {Member}")}",
        2 or 3 => $"{Pick("hdel", "hdel", "hmget")} {H} {Many(() => Member)}",
        4 or 5 => $"{Pick("hget", "hexists", "hstrlen")} {H} {Member}",
        6 => $"{Pick("hgetall", "hkeys", "hvals", "hlen")} {H}",
        7 => $"hsetnx {H} {Member} {Member}",
        8 => $"hincrby {H} {Member} {Pick(Index, $"{long.MaxValue}")}",
        _ => $"hincrbyfloat {H} {Member} {Score}",
    };

    private string Set() => random.Next(10) switch
    {
        < 5 => $"{Pick("sadd", "sadd", "srem", "smismember")} {S} {Many(() => Member)}",
        5 => Pick($"sismember {S} {Member}", $"scard {S}", $"smembers {S}", $"sort {S} alpha {Limit}"),
        6 => $"smove {S} {S} {Member}",
        7 => $"{Pick("sunion", "sinter", "sdiff")} {S} {S} {Pick("", S)}",
        8 => $"{Pick("sunion", "sinter", "sdiff")}store {S} {S} {S}",
        _ => $"sintercard {OrBad("2")} {S} {S} limit {Count}",
    };

    private string List() => random.Next(13) switch
    {
        < 3 => $"{Pick("lpush", "rpush", "lpushx", "rpushx")} {L} {Many(() => Member)}",
        3 => $"{Pick("lpop", "rpop")} {L} {Pick("", Count)}",
        4 => Pick($"lmove {L} {L} {End} {End}", $"rpoplpush {L} {L}"),
        5 => $"lmpop {OrBad("2")} {L} {L} {End} {Pick("", $"count {Count}")}",
        6 => $"{Pick("lrange", "lrange", "lrange", "ltrim")} {L} {Index} {Index}",
        7 => Pick($"lindex {L} {Index}", $"llen {L}"),
        8 => $"lset {L} {Index} {Member}",
        9 => $"linsert {L} {OrBad(Pick("before", "after"))} {Member} {Member}",
        10 => $"lrem {L} {Pick("0", "1", "-1", "-2")} {Member}",
        11 => $"lpos {L} {Member} rank {Pick("1", "-1", "2", "0")} {Pick("", $"count {Count}")} maxlen {Index}",
        _ => $"sort {Pick(L, Z)} {Pick("alpha", "by none", "")} {Pick("", "desc")} {Limit} {Pick("", "store l2")}",
    };

    private string SortedSet() => random.Next(16) switch
    {
        < 3 => $"zadd {Z} {Pick("", "", "nx", "xx ch", "gt ch", "lt", "nx gt")} {Many(() => $"{Score} {Member}")}",
        3 => $"{Pick($"zincrby {Z}", $"zadd {Z} {Pick("nx", "xx", "gt", "")} incr")} {Score} {Member}",
        4 => $"{Pick("zrem", "zmscore")} {Z} {Many(() => Member)}",
        5 => $"{Pick("zscore", "zrank", "zrevrank")} {Z} {Member}",
        6 => Pick($"zpopmin {Z}", $"zpopmax {Z} {Count}", $"zmpop 2 {Z} {Z} {Pick("min", "max")} count {Count}"),
        7 => $"{Pick("zrange", "zrevrange")} {Z} {Index} {Index} {Scores} {Pick("", "", "rev")}",
        8 => $"{Pick("zrangebyscore", "zrevrangebyscore")} {Z} {Bound} {Bound} {Scores} {Limit}",
        9 => $"{Pick("zrange", $"zrangestore {Z}")} {Z} {Bound} {Bound} byscore {Pick("", "rev")} {Limit}",
        10 => $"{Pick("zcount", "zremrangebyscore")} {Z} {Bound} {Bound}",
        11 => Pick($"zremrangebyrank {Z} {Index} {Index}", $"zcard {Z}", $"zintercard 2 {Z} {S} limit {Count}"),
        12 => $"{Pick("zunion", "zinter", "zdiff")} {OrBad("2")} {Z} {Pick(Z, S)} {Weights} {Scores}",
        13 => $"{Pick("zunion", "zinter", "zdiff")}store {Z} 2 {Z} {Pick(Z, S)} {Weights}",
        14 => Pick($"zadd lex {Many(() => $"0 {Member}")}", $"{Pick("zlexcount", "zremrangebylex")} lex {Lex} {Lex}"),
        _ => $"{Pick("zrangebylex", "zrevrangebylex")} lex {Lex} {Lex} {Limit}",
    };

    private string Key(string type) => random.Next(100) == 0 ? "text" : type + random.Next(3);

    private string OrBad(string good) => Rarely ? Pick("x", "-1", "0") : good;

    private string Many(Func<string> next) => string.Join(
        ' ', Enumerable.Range(0, 1 + random.Next(random.Next(4) == 0 ? members / 2 : 2)).Select(_ => next()));

    private string Pick(params string[] choices) => choices[random.Next(choices.Length)];
}
