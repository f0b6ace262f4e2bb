using System.Text;
using System.Text.RegularExpressions;
using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Commands;

/// <summary>Sends the same seeded commands to a real redis-server and to this server, and compares the replies.
/// </summary>
[Trait("Category", Categories.Slow)]
public sealed class StreamAndGeoComparisonTests : IAsyncLifetime
{
    private const string Streams = """
        xadd K T f V
        xadd K T f V [g V] [N N]
        xadd K [nomkstream] [{maxlen|minid} {=|} 4N0] {T|T|I|J-*} f V
        xtrim K {maxlen 2N0|minid = N0} [limit N]
        xdel K I [I] [I]
        xlen K
        {xrange|xrevrange} K {-|+|I|(I} {-|+|I|(I} count N
        xread count 1N streams {K I|K $|K K I I|K >}
        xsetid K {I|T} [entriesadded NN0] [maxdeletedid I]
        xgroup {create|create|setid} K G {$|0|I} [mkstream] [entriesread N]
        xgroup {createconsumer|createconsumer|delconsumer|destroy} K G {C|C|C|C|C|}
        xreadgroup group G C count 1N {noack|||} streams {K >|K >|K I|K K > >|K K 0 >}
        xreadgroup group G C streams K >
        xack K G I [I I I]
        xpending K G [{|idle 500000} {-|I|(I} {+|I} N {C|}]
        xclaim K G C {0|500000} I [I I] [idle 900000] [retrycount N] [force] [justid] [lastid I]
        xautoclaim K G C {0|500000} {-|I|(I} [count N] [justid]
        xinfo {groups K|consumers K G|stream K|stream K full|stream K full count N}
        """;

    private const string Pops = """
        rpush {a|b} V [V V]
        zadd {y|z} N V [N V N V]
        {blpop|brpop} K [K] {0|0.5}
        brpoplpush K K N
        blmove K K {left|right} {left|right} N
        blmpop N {1 K|2 K K} {left|right} [count N]
        {bzpopmin|bzpopmax} {y|z|K} [z] N
        bzmpop N {1 y|2 z y} {min|max} [count N]
        """;

    private const string Counters = """
        pfadd K [N] [V V]
        pfadd K E E E E E E E E E E E E
        pfcount K [K]
        pfmerge m [K] [K]
        {del|pfcount|strlen} m
        pfdebug {encoding|decode} K
        """;

    /// <summary>Unsorted results have no specified order, so a search must stay sorted if it loses a word.</summary>
    private const string Places = """
        geoadd K P NN [P NN]
        geoadd K [nx] [xx] [ch] P NN
        {geopos|geohash} K [NN] [NN]
        geodist K NN NN [U]
        georadius{|_ro} K P R U [withdist] [withcoord] [withhash] {asc asc|desc asc|count N}
        georadiusbymember{|_ro} K NN R U [withdist] asc {asc|desc} [count N]
        geosearch K {frommember NN|fromlonlat P} {byradius R|bybox R R} U asc {asc|desc} [withdist]
        georadius K P R U [count N] {store d|storedist e}
        geosearchstore d K fromlonlat P bybox R R U [count N] [desc]
        zrange {d 0 -1 withscores|e 0 -1}
        """;

    private static readonly int s_seed = TestSeed.Value;

    /// <summary>Times, the sizes of Redis' own data structure, and the counts that Redis 8 has corrected.</summary>
    private static readonly Regex s_varying = new(
        @"(?<=(idle|radix-tree-\w+)""[,:] ):\d+|:\d{13}\b|(?<=\[""\d+-\d+"", ""[^""]*"", ):\d+"
        + @"|(?<=""(lag|entries-read)""[,:] )[^,\]}]+");

    /// <summary>More than four equal registers of a HyperLogLog. Where Redis divides them depends on the order in which
    /// they were set.</summary>
    private static readonly Regex s_dividedRun = new(@"v:(?<rank>\d+),(?<count>\d)(?: v:\k<rank>,(?<count>\d))+");

    /// <summary>The fields that Redis 7.2 added.</summary>
    private static readonly Regex s_activity = new(@", ""(inactive|active-time)""[,:] :-?\d+");

    private readonly Random _random = new(s_seed);
    private readonly LocalCluster _cluster = LocalCluster.Start();
    private RedisProcess _redis = null!;
    private RespClient _theirs = null!;
    private RespClient _ours = null!;
    private int _time;

    public async ValueTask InitializeAsync()
    {
        _redis = await RedisProcess.StartAsync();
        (_theirs, _ours) = (await RespClient.ConnectAsync(_redis.Port), await _cluster.ConnectAsync());
        Compare("set string 1");
    }

    public async ValueTask DisposeAsync()
    {
        _theirs.Dispose();
        _ours.Dispose();
        _redis.Dispose();
        await _cluster.DisposeAsync();
        Assert.True(_cluster.Local!.ReplicasAreEqual());
    }

    [ToolFact(RedisProcess.Path)]
    public void Streams_behave_as_in_redis_and_their_dumps_are_interchangeable()
    {
        foreach (var count in new[] { 200, 200, 200, 5_000 })
        {
            Compare("del a b");
            _time = 0;
            CompareRandom(Streams, count, Compare);
            var (ourDump, theirDump) = (_ours.Call("dump a"), _theirs.Call("dump a"));
            Restore(_theirs, ourDump);
            Restore(_ours, theirDump);
            Assert.Equal(Describe(_theirs, "a"), Describe(_ours, "copy"));
            Assert.Equal(Describe(_ours, "a"), Describe(_theirs, "copy"));
        }

        static void Restore(RespClient client, string dump) => Assert.Equal("+OK", client.Call(
            [.. new[] { "restore", "copy", "0", dump[1..^1], "replace" }.Select(Encoding.Latin1.GetBytes)]));

        static string Describe(RespClient client, string key) => Regex.Replace(
            s_activity.Replace(client.Call($"xinfo stream {key} full count 0"), ""),
            @"(radix-tree-\w+|lag)""[,:] [^,\]}]+", "");
    }

    [ToolFact(RedisProcess.Path)]
    public void Approximate_trimming_of_small_entries_matches_redis()
    {
        for (var i = 1; i <= 950; i++)
            Compare($"xadd a maxlen ~ 777 {i} f v");
        Compare("xtrim a maxlen 840");
        foreach (var rule in new[] { "maxlen ~ 0 limit 99", "maxlen ~ 0 limit 150", "minid ~ 555", "maxlen ~ 0" })
            Compare("xtrim a " + rule);
    }

    [ToolFact(RedisProcess.Path)]
    public void Blocking_pops_in_transactions_behave_as_in_redis() =>
        CompareRandom(Pops, 1_000, line => Array.ForEach(["multi", line, "exec"], Compare));

    [ToolFact(RedisProcess.Path)]
    public void HyperLogLogs_have_the_counts_and_registers_of_redis()
    {
        for (var round = 0; round < 20; round++)
        {
            CompareRandom(Counters, 100, Compare);
            CompareBytes("a");
            CompareBytes("m");
        }
        Assert.Equal("+dense", _ours.Call("pfdebug encoding a"));
    }

    [ToolFact(RedisProcess.Path)]
    public void Geo_commands_behave_as_in_redis() => CompareRandom(Places, 3_000, Compare);

    [ToolFact(RedisProcess.Path)]
    public async Task Keyspace_notifications_match_redis()
    {
        using var theirs = await RespClient.ConnectAsync(_redis.Port);
        using var ours = await _cluster.ConnectAsync();
        Compare("config set notify-keyspace-events EAn");
        Assert.Equal(theirs.Call("psubscribe *"), ours.Call("psubscribe *"));
        foreach (var templates in new[] { Streams, Counters, Places })
        {
            Compare("del a b");
            CompareRandom(templates, 400, Compare);
        }
        Compare("publish end end");

        for (var message = ""; !message.Contains("\"end\"", StringComparison.Ordinal);)
            Assert.Equal(message = theirs.Read(), ours.Read());
    }

    private void CompareRandom(string templates, int count, Action<string> compare)
    {
        var grammar = new CommandGrammar(_random, templates, ValueOf);
        for (var protocol = 2; protocol <= 3; protocol++)
        {
            _theirs.Call($"hello {protocol}");
            _ours.Call($"hello {protocol}");
            for (var i = 0; i < count / 2; i++)
                compare(grammar.Next());
        }
    }

    /// <summary>The header differs, because Redis caches the count in it.</summary>
    private void CompareBytes(string counter)
    {
        var decode = $"pfdebug decode {counter}";
        Compare(_theirs.Call(decode) == _ours.Call(decode) ? $"getrange {counter} 16 -1" : decode);
    }

    private void Compare(string line)
    {
        var actual = s_activity.Replace(_ours.Call(line), "");
        if (!actual.StartsWith('-'))
            CreateConsumers(line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        var expected = _theirs.Call(line);
        if (expected != actual && Stable(expected) != Stable(actual))
            Assert.Fail($"SHARDSTORE_TEST_SEED={s_seed}: {line}\n  redis {expected}\n  ours  {actual}");

        string Stable(string reply) => RedisProcess.WithShortestScores(
            line, s_dividedRun.Replace(s_varying.Replace(reply, "?"), Joined));

        static string Joined(Match run) =>
            $"v:{run.Groups["rank"]},{run.Groups["count"].Captures.Sum(count => int.Parse(count.Value))}";
    }

    /// <summary>Since Redis 7.2, a read or claim creates its consumer even if it finds nothing.</summary>
    private void CreateConsumers(string[] words)
    {
        if (words is ["xclaim" or "xautoclaim", var key, var group, var consumer, ..])
            _theirs.Call($"xgroup createconsumer {key} {group} {consumer}");
        if (words is not ["xreadgroup", ..])
            return;
        var (streams, groupAt) = (words[(Array.LastIndexOf(words, "streams") + 1)..], Array.IndexOf(words, "group"));
        foreach (var stream in streams[..(streams.Length / 2)])
            _theirs.Call($"xgroup createconsumer {stream} {words[groupAt + 1]} {words[groupAt + 2]}");
    }

    private string ValueOf(char letter) => letter switch
    {
        'K' => Pick("a a a a a a b b b string"),
        'G' => Pick("g g gg h"),
        'C' => Pick("c cc d \"\""),
        'N' => $"{_random.Next(10)}",
        'E' => $"{_random.NextInt64() >> _random.Next(50)}",
        'V' => _random.Next(3) == 0 ? Pick("- +") + ValueOf('E') : new string('v', 1 << _random.Next(11)),
        'T' => ++_time + Pick("  -* -1"),
        'J' => $"{_time}",
        'I' => _random.Next(_time + 2) + Pick("  -0 -1"),
        'U' => Pick("m km ft mi"),
        'R' => $"{_random.NextDouble() * 1500:F3}",
        _ => $"{Pick("- +")}{170 + (_random.NextDouble() * 10.1):F6} {(_random.NextDouble() * 40) - 10:F6}",
    };

    private string Pick(string choices) => _random.GetItems(choices.Split(' '), 1)[0];
}
