using ShardStore.Engine;

namespace ShardStore.Tests.Redis;

/// <summary>One valid call for every row of the command table, and invalid calls derived from it. K and L stand for
/// keys that hold a number, other letters for the values that <see cref="Creating"/> builds, N for a key that
/// does not exist, PAYLOAD for the result of DUMP, NODE for a node ID, and CLIENT for an unused client ID.</summary>
internal static class CommandSamples
{
    private static readonly string[] s_lines =
    [
        "get K", "set K 1 get ex 1000", "setnx N 1", "setex K 1000 1", "psetex K 1000000 1", "getset K 1", "getdel K",
        "getex K px 1000000", "mget K L N", "mset K 1 L 2", "msetnx N 1", "append K 1", "strlen K", "getrange K 0 1",
        "substr K 0 1", "setrange K 1 1", "incr K", "decr K", "incrby K 2", "decrby K 2", "incrbyfloat K 0.5",
        "lcs K L idx minmatchlen 1", "setbit K 7 1", "getbit K 7", "bitcount K 0 1 bit", "bitpos K 1 0 1",
        "bitop and N K L", "bitfield K incrby u8 0 1", "bitfield_ro K get u8 0", "dump K",
        "restore K 0 PAYLOAD replace", "restore-asking K 0 PAYLOAD replace", "del K L", "unlink K L", "exists K N",
        "touch K N", "type K", "rename K N", "renamenx K N", "copy K N db 0", "expire K 1000 nx", "pexpire K 1000000",
        "expireat K 9999999999", "pexpireat K 9999999999000", "ttl K", "pttl K", "expiretime K", "pexpiretime K",
        "persist K", "object encoding K", "object refcount K", "object idletime K", "object freq K",
        "memory usage K samples 5", "shardstore.getv K", "shardstore.cas N 0 1 px 1000000", "shardstore.hash K",
        "shardstore.once CLIENT 1 1 set K 1", "dbsize", "keys no*", "randomkey", "scan 0 match no* count 5 type string",
        "flushall async", "flushdb sync", "multi", "exec", "discard", "watch K L", "unwatch", "ping a", "echo a",
        "move K 1", "swapdb 2 3", "shardstore.load replace K \u0001\u000010", "shardstore.compare K \u0001\u000010",
        "select 0", "quit", "reset", "readonly", "readwrite", "asking", "hello 3 setname a", "auth default a",
        "shardstore.standalone",
        "client id", "client getname", "client setname a", "client setinfo lib-name a", "client info",
        "client list type normal", "client kill id 999999 skipme yes", "client no-evict on", "client no-touch on",
        "client reply on", "client maint_notifications off", "info everything", "time", "role", "wait 1 1", "lolwut",
        "debug sleep 0", "shutdown nosave", "function flush sync", "function list", "config get max*",
        "config set slowlog-max-len 128", "config resetstat", "config rewrite", "cluster slots", "cluster shards",
        "cluster nodes", "cluster info", "cluster myid", "cluster keyslot a", "cluster countkeysinslot 1",
        "cluster getkeysinslot 1 1", "cluster replicas NODE", "cluster slaves NODE", "cluster links", "cluster reset",
        "cluster slot-stats orderby key-count limit 1",
        "subscribe a", "psubscribe a*", "ssubscribe a", "unsubscribe a", "punsubscribe a*", "sunsubscribe a",
        "publish a b", "spublish a b", "pubsub channels a*", "pubsub numpat", "pubsub numsub a",
        "pubsub shardchannels a*", "pubsub shardnumsub a", "slowlog get 1", "slowlog len", "slowlog reset",
        "latency latest", "latency history command", "latency reset command", "latency histogram get", "command",
        "command count", "command info get", "command docs get", "command list filterby pattern g*",
        "command getkeys mset a 1", "acl cat string", "acl deluser nobody", "acl dryrun default get a",
        "acl genpass 8", "acl getuser default", "acl list", "acl load", "acl log 1", "acl save", "acl setuser a off",
        "acl users", "acl whoami", "client tracking on prefix a bcast", "client caching yes",
        "eval return(redis.call('incr',KEYS[1])) 1 K", "eval_ro return(redis.call('get',KEYS[1])) 1 K",
        "evalsha a 1 K", "evalsha_ro a 1 K", "fcall f 1 K", "fcall_ro f 1 K", "script load return",
        "hexpire H 1000 nx fields 1 1", "hpexpire H 1000000 fields 1 1", "hexpireat H 9999999999 fields 1 1",
        "hpexpireat H 9999999999000 fields 1 1", "httl H fields 1 1", "hpttl H fields 1 1", "hexpiretime H fields 1 1",
        "hpexpiretime H fields 1 1", "hpersist H fields 1 1", "hscan H 0 match * count 1", "hrandfield H -2 withvalues",
        "spop S 1", "srandmember S -2", "smove S N 1", "sintercard 1 S limit 1", "lpop Q 1", "lset Q 0 2",
        "lmpop 2 N Q left count 1", "lmove Q N left right", "linsert Q before 1 2", "lpos Q 1 rank 1 count 1 maxlen 1",
        "sort Q limit 0 1 store N", "sort_ro Z desc", "zadd Z ch 2 1", "zpopmin Z 1", "zmpop 1 Z min count 1",
        "zrange Z 0 1 byscore limit 0 1", "zrangebylex Z - +", "zrevrangebylex Z + -", "zlexcount Z - +",
        "zremrangebylex Z - +", "zunion 2 Z S weights 1 2", "zinter 2 Z S", "zdiff 2 Z N", "zintercard 1 Z limit 1",
        "zunionstore N 1 Z", "zinterstore N 1 Z aggregate min", "zdiffstore N 1 Z",
        "blpop Q 0.001", "brpop N Q 0.001", "blmove Q N left right 0.001", "brpoplpush Q N 0.001", "bzpopmin Z 0.001",
        "bzpopmax N 0.001", "blmpop 0.001 1 Q left count 1", "bzmpop 0.001 1 Z min", "client unblock 999999 error",
        "xadd X maxlen ~ 1 limit 1 1-* f v", "xtrim X minid 1", "xsetid X 2 entriesadded 1 maxdeletedid 1",
        "xread count 1 streams X 0", "xreadgroup group 1 c count 1 streams X 0", "xgroup create X g $ entriesread 1",
        "xpending X 1 idle 1 - + 1", "xautoclaim X 1 c 0 0 count 1", "xinfo stream X full count 1", "pfadd P 1",
        "pfmerge N P", "pfdebug encoding P", "geopos Z 10", "geohash Z 10", "geodist Z 10 10 km",
        "georadius Z 1 1 20000 km store N", "georadius_ro Z 1 1 20000 km count 1", "georadiusbymember Z 10 1 m",
        "georadiusbymember_ro Z 10 1 m", "geosearch Z frommember 10 bybox 1 1 m",
        "geosearchstore N Z frommember 10 byradius 1 m",
        "json.set J $.n 2 xx", "json.mset J $.n 2 N $ 1", "json.merge J $ {}", "json.get J indent 1 $..a[0] .n",
        "json.mget J N $", "json.del J $.a[0]", "json.forget J $.a[0]", "json.clear J $.a", "json.arrappend J $.a 1",
        "json.arrinsert J $.a 0 1", "json.arrpop J $.a 0", "json.arrtrim J $.a 0 1", "json.arrindex J $.a 1 0 1",
        "json.arrlen J $.a", "json.strlen J $.s", "json.strappend J $.s \"1\"", "json.toggle J $.*",
        "json.numincrby J $.n 1", "json.nummultby J $.n 2", "json.numpowby J $.n 2", "bf.reserve N 0.1 1 expansion 1",
        "bf.insert N capacity 1 error 0.1 items 1 2", "bf.loadchunk B 2 1",
        "delex K ifne 1", "msetex 2 K 1 N 2 ex 1000",
        "increx K byint 2 ubound 11 saturate", "hsetex H ex 1000 fields 1 1 2", "hgetex H ex 1000 fields 1 1",
        "hgetdel H fields 1 1", "xdelex X acked ids 1 1", "xackdel X 1 ids 1 1", "xnack X 1 fail ids 1 1",
        "xcfgset X idmp-maxsize 1", "clusterscan 0-{a}-0 match no* count 5", "commandlog get 1 slow",
        "commandlog len large-reply", "commandlog reset large-request", "replconf capa eof", "client pause 0 write",
        "command getkeysandflags mset a 1", "latency graph nothing",
    ];

    private static readonly string[] s_badArguments =
        ["", "-1", "9223372036854775807", "-9223372036854775808", "\u00ff\r\n"];

    /// <summary>Internal rows must be unknown to clients; the commands that use them internally have samples. A
    /// row without a sample is called with its keys, and with 1 for every other argument.</summary>
    public static string[] ValidCall(CommandSpec spec)
    {
        var name = spec.Name.Split('|');
        if (spec.Has(CommandFlags.Internal))
            return [.. name, "0", "0"];
        if (name is [_, "help"] || spec.Name == "command")
            return name;
        if (spec.Subcommands.Length > 0)
            return [.. name, "help"];
        return s_lines.Select(line => line.Split(' '))
            .FirstOrDefault(words => words.Take(name.Length).SequenceEqual(name))
            ?? [.. name, .. Enumerable.Range(name.Length, Math.Abs(spec.Arity) - name.Length)
                .Select(at => spec.Keys.Any(keys => keys.Index == at) ? KeyFor(spec.Group) : "1")];
    }

    /// <summary>The command that creates the key for which a word stands, or null if it stands for none.</summary>
    public static string[]? Creating(string word, string key, string value) => word switch
    {
        "K" or "L" => ["set", key, value],
        "H" => ["hset", key, "1", value],
        "S" => ["sadd", key, value],
        "Q" => ["rpush", key, value],
        "Z" => ["zadd", key, "1", value],
        "X" => ["xgroup", "create", key, "1", "0", "mkstream"],
        "P" => ["pfadd", key, value],
        "J" => ["json.set", key, "$", $$"""{"n":1,"a":[1,2],"b":true,"s":"{{value}}"}"""],
        "B" => ["bf.add", key, value],
        _ => null,
    };

    public static bool IsKey(string word) => word == "N" || Creating(word, "", "") is not null;

    /// <summary>Too few arguments, too many, and each argument replaced by values at and beyond the limits.</summary>
    public static IEnumerable<string[]> InvalidCalls(CommandSpec spec)
    {
        var valid = ValidCall(spec);
        for (var count = 1; count < valid.Length; count++)
            yield return valid[..count];
        yield return [.. valid, "extra"];
        for (var at = spec.Name.Split('|').Length; at < valid.Length; at++)
        {
            // Any bytes are a valid key.
            foreach (var bad in IsKey(valid[at]) ? s_badArguments[..1] : s_badArguments)
                yield return [.. valid[..at], bad, .. valid[(at + 1)..]];
        }
    }

    private static string KeyFor(string group) => group switch
    {
        "hash" => "H",
        "set" => "S",
        "list" => "Q",
        "sorted-set" or "geo" => "Z",
        "stream" => "X",
        "hyperloglog" => "P",
        "json" => "J",
        "bf" => "B",
        _ => "K",
    };
}
