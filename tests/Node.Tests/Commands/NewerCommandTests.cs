using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Commands;

/// <summary>Compares the replies and keyspace events of seeded commands with those of Redis 8.8 and Valkey 9. Debian
/// has neither, so their answers are recorded. CONTRIBUTING.md explains how to compare with the programs themselves.
/// </summary>
public sealed class NewerCommandTests
{
    private const int RoundCommands = 60;
    private const string Arrow = " -> ";

    private static readonly Dictionary<string, (string Setup, string Templates)> s_families = new()
    {
        ["redis-strings"] = ("set a 1;zadd y 1 1 2 2 3 3;zadd z 5 2 7 4", """
            set K N [{ifeq|ifne} N] [get] [{exat T|keepttl}] {||||nx|xx}
            set K N {ifdeq|ifdne} D
            delex K {|ifeq N|ifne N|ifdeq D|ifdne D}
            {digest|get|expiretime} K
            msetex {1 K N|2 K N K N} [{nx|xx}] [{exat T|keepttl}]
            increx K [byint {N|-N|9223372036854775807}] [lbound -N] [ubound N] [saturate] [{exat T|persist|pxat 1}]
            increx K [byfloat {N.N|-N}] [lbound {N|-inf}] [ubound N.5] [saturate] [exat T {|enx}]
            bitop {diff|diff1|andor|one} bits K [K] [K]
            digest bits
            {zrank|zrevrank} {y|z|K} N [withscore]
            {zunion|zinter} 2 y z [weights N N] aggregate count withscores
            """),
        ["redis-hashes"] = ("hset a 1 1 2 2", """
            hsetex K [{fnx|fxx}] [{exat T|keepttl|pxat 1}] fields {1 N N|2 N N N N} {|||keepttl}
            hsetex K [exat T] fields 2 N N N N
            hgetex K [{exat T|persist|pxat 1}] fields {1 N|3 N N N}
            hgetdel K fields {1 N|2 N N}
            {hlen K|F}
            """),
        ["redis-streams"] = ("xgroup create a g 0 mkstream;xgroup create a h 0;xgroup createconsumer a g c;"
            + "xgroup createconsumer a h c", """
            xadd a A f v
            xadd a [P] [maxlen 1N] A f v
            xadd K [P] [minid N] A f v
            xtrim K {maxlen N|minid I} [P]
            xdelex K [P] ids {1 I|2 I I}
            xackdel K {g|h} [P] ids {1 I|3 I I I}
            xnack K {g|h} {silent|fail|fatal} ids {1 I|3 I I I} [retrycount N] [force]
            xcfgset K [idmp-duration N] [idmp-maxsize N]
            R
            R
            S
            """),
        ["valkey"] = ("set a 1;zadd z 1 1 2 2", """
            set K N [ifeq N]
            delifeq K N
            H
            zscan z 0 noscores
            """),
    };

    private static readonly Regex s_idleTimes = new(@"(?<=-0"", ""c"", ):\d+|:1\d{12}\b");

    private Random _random = null!;
    private int _lastId;

    public static TheoryData<string> Families => new(s_families.Keys);

    [Theory]
    [MemberData(nameof(Families))]
    public async Task Replies_and_events_are_those_of_the_real_server(string family)
    {
        var program = Environment.GetEnvironmentVariable($"SHARDSTORE_TEST_{family.Split('-')[0].ToUpperInvariant()}");
        var expected = program is not null ? await AskAsync(program, family)
            : File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Commands", "Recorded", family + ".txt"));
        await using var cluster = LocalCluster.Start();
        var actual = await RunAsync(() => cluster.ConnectAsync(), expected.Select(line => line.Split(Arrow)[0]));
        var differences = expected.Zip(actual).Chunk(RoundCommands)
            .SelectMany(round => round.Where(pair => pair.First != pair.Second).Take(1)).ToArray();
        Assert.True(differences is [], string.Concat(differences.Take(12).Select(d => $"\n{d.First}\n{d.Second}")));
    }

    private static async Task<string[]> RunAsync(Func<Task<RespClient>> connect, IEnumerable<string> lines)
    {
        using var client = await connect();
        using var events = await connect();
        client.Call("config set notify-keyspace-events EAn");
        events.Call("psubscribe *");
        return [.. lines.Select(line =>
        {
            var reply = s_idleTimes.Replace(client.Call(line), "?");
            client.Call("publish end end");
            while (events.Read().Split('"') is [.., not "end" and var channel, _, var key, _])
                reply += $" !{channel.Split(':')[1]} {key}";
            return line + Arrow + (line.StartsWith("hello", StringComparison.Ordinal) ? "?" : reply);
        })];
    }

    private async Task<string[]> AskAsync(string program, string family, [CallerFilePath] string source = "")
    {
        var records = Environment.GetEnvironmentVariable("SHARDSTORE_WRITE_DOCS") is not null;
        _random = new Random(TestSeed.Value);
        var grammar = new CommandGrammar(_random, s_families[family].Templates, ValueOf);
        using var server = await RedisProcess.StartProgramAsync(program);
        var lines = Enumerable.Range(0, records ? 8 : 200).SelectMany(round =>
        {
            _lastId = 0;
            return $"flushall;hello {2 + (round % 2)};sadd other 1;{s_families[family].Setup}".Split(';')
                .Concat(Enumerable.Range(0, RoundCommands).Select(_ => grammar.Next().Replace('_', ' ')))
                .Take(RoundCommands);
        });
        var answers = await RunAsync(() => RespClient.ConnectAsync(server.Port), lines);
        if (records)
            File.WriteAllLines(Path.Combine(Path.GetDirectoryName(source)!, "Recorded", family + ".txt"), answers);
        return answers;
    }

    /// <summary>The grammar does not corrupt words that are joined by underscores. They are for the older commands,
    /// whose errors follow Redis 7.0, and for HSETEX in Valkey, whose errors follow Redis.</summary>
    private string ValueOf(char letter) => letter switch
    {
        'K' => Pick("a a a a a a b b other"),
        'N' => $"{_random.Next(5)}",
        'T' => $"999999999{_random.Next(10)}",
        'D' => Pick("65cd25028f98f158 65CD25028F98F158 0000000000000000"),
        'P' => Pick("keepref delref acked"),
        'A' => $"{++_lastId}",
        'I' => $"{_random.Next(_lastId + 2)}",
        'F' => "hexpiretime_a_fields_5_0_1_2_3_4",
        'H' => Pick($"del_h hsetex_h_{Pick("nx xx")}_{Pick("fnx fxx keepttl")}_fields_1_{_random.Next(2)}_1"),
        'R' => $"xreadgroup_group_{Pick("g h")}_c_count_{_random.Next(4)}{Pick(" _claim_900000")}_streams_a_>",
        _ => Pick("xpending_a_g_-_+_9 xpending_a_h xlen_a xread_streams_a_+ xautoclaim_a_g_c_900000_0_count_2"),
    };

    private string Pick(string choices) => _random.GetItems(choices.Split(' '), 1)[0];
}
