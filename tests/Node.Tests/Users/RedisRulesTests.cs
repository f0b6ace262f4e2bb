using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Tests.Commands;
using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Users;

/// <summary>Rules about users mean what they mean to a real redis-server, and are refused with its words.</summary>
public sealed class RedisRulesTests
{
    /// <summary>Each is sent to both servers; the answers must be equal.</summary>
    private static readonly string[] s_script =
    [
        "acl setuser", "acl foo", "acl cat foo", "acl genpass 0", "acl genpass x", "acl genpass 5000",
        "acl getuser nobody", "acl deluser default", "acl deluser nobody", "acl log 0", "acl log x", "acl whoami",
        "acl setuser a +foo", "acl setuser a +@foo", "acl setuser a -get|x", "acl setuser a +client|foo",
        "acl setuser a foo", "acl setuser a %X~a", "acl setuser a %~a", "acl setuser a \"~a b\"", "acl setuser a #12",
        "acl setuser a !12", "acl setuser a (+get", "acl setuser a (+foo)", "acl setuser a +get)",
        "acl setuser a allkeys ~x", "acl setuser a allchannels &x", "acl setuser \"a b\" on", "acl getuser a",
        "acl setuser a on nopass +get +set +mget +publish +subscribe +psubscribe ~a* &ch*",
        "acl dryrun a get b", "acl dryrun a get a", "acl dryrun a ping", "acl dryrun a foo", "acl dryrun a get",
        "acl dryrun a publish x 1", "acl dryrun a client list", "acl dryrun nobody get a", "acl dryrun a mget a1 a2 b",
        "acl dryrun a psubscribe ch*", "acl dryrun a psubscribe ch1*", "acl dryrun a subscribe ch1",
        "acl setuser a (+incr ~n*) (+get ~g*)", "acl dryrun a incr n", "acl dryrun a incr a", "acl dryrun a get g",
        "acl dryrun a get n", "acl setuser a clearselectors", "acl dryrun a incr n", "acl setuser a resetchannels",
        "acl dryrun a subscribe ch1", "acl setuser a +select|0", "acl dryrun a select 0", "acl dryrun a select 1",
        "acl setuser a -@all +client -client|list", "acl dryrun a client list", "acl dryrun a client id",
    ];

    private static readonly string[] s_keyCommands =
    [
        "append k x", "bitcount k", "bitfield k get u8 0", "bitfield k set u8 0 1", "bitfield_ro k get u8 0",
        "bitop and k k", "bitpos k 1", "copy k k2", "decr k", "decrby k 1", "del k", "dump k", "exists k",
        "expire k 1", "expireat k 1", "expiretime k", "get k", "getbit k 0", "getdel k", "getex k", "getrange k 0 1",
        "getset k x", "incr k", "incrby k 1", "incrbyfloat k 1", "lcs k k2", "memory usage k", "mget k", "mset k 1",
        "msetnx k 1", "object encoding k", "object freq k", "object idletime k", "object refcount k", "persist k",
        "pexpire k 1", "pexpireat k 1", "pexpiretime k", "psetex k 1 x", "pttl k", "rename k k2", "renamenx k k2",
        "restore k 0 x", "set k 1", "set k 1 get", "setbit k 0 1", "setex k 1 x", "setnx k 1", "setrange k 1 x",
        "strlen k", "substr k 0 1", "touch k", "ttl k", "type k", "unlink k", "watch k", "keys *", "scan 0", "dbsize",
    ];

    [ToolFact(RedisProcess.Path)]
    public async Task Rules_are_taken_and_refused_as_by_redis()
    {
        using var redis = await RedisProcess.StartAsync();
        using var theirs = await RespClient.ConnectAsync(redis.Port);
        await using var cluster = LocalCluster.Start();
        using var ours = await cluster.ConnectAsync();
        Assert.All(s_script, line => Assert.Equal($"{line} => {theirs.Call(line)}", $"{line} => {ours.Call(line)}"));
    }

    [ToolTheory(RedisProcess.Path)]
    [InlineData("%R~k*")]
    [InlineData("%W~k*")]
    [InlineData("~k*")]
    [InlineData("~other")]
    public async Task Commands_need_the_same_of_their_keys(string pattern)
    {
        using var redis = await RedisProcess.StartAsync();
        using var theirs = await RespClient.ConnectAsync(redis.Port);
        await using var cluster = LocalCluster.Start();
        using var ours = await cluster.ConnectAsync();
        Assert.Equal("+OK", theirs.Call($"acl setuser k +@all {pattern}"));
        Assert.Equal("+OK", ours.Call($"acl setuser k +@all {pattern}"));
        Assert.All(s_keyCommands.Select(line => "acl dryrun k " + line), line =>
            Assert.Equal($"{line} => {theirs.Call(line)}", $"{line} => {ours.Call(line)}"));
    }

    [ToolFact(RedisProcess.Path)]
    public async Task Categories_hold_the_same_commands()
    {
        using var redis = await RedisProcess.StartAsync();
        using var theirs = await RespClient.ConnectAsync(redis.Port);
        await using var cluster = LocalCluster.Start();
        using var ours = await cluster.ConnectAsync();
        var known = AllCommands.Table.WithSubcommands.Where(spec => spec.IsListed)
            .Select(spec => $"\"{spec.Name}\"").ToHashSet();
        var categories = Items(theirs.Call("acl cat"));
        Assert.Equal([.. categories, "\"json\"", "\"bloom\""], Items(ours.Call("acl cat")));
        Assert.All(categories, category =>
        {
            var expected = Items(theirs.Call($"acl cat {category}")).Where(known.Contains).Order();
            var actual = Items(ours.Call($"acl cat {category}")).Where(name => !IsOurs(name)).Order();
            Assert.Equal($"{category}: {string.Join(' ', expected)}", $"{category}: {string.Join(' ', actual)}");
        });
    }

    [ToolFact(RedisProcess.Path)]
    public async Task Every_command_of_redis_can_be_named_in_a_rule()
    {
        using var redis = await RedisProcess.StartAsync();
        using var theirs = await RespClient.ConnectAsync(redis.Port);
        await using var cluster = LocalCluster.Start();
        using var ours = await cluster.ConnectAsync();
        Assert.All(Items(theirs.Call("command list")).Select(name => name.Trim('"')), name =>
            Assert.Equal($"{name}: +OK", $"{name}: {ours.Call($"acl setuser a reset +{name} -{name}")}"));
    }

    private static string[] Items(string reply) =>
        reply.Trim('[', ']').Split(", ", StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Newer than the server that this is compared with, or only here.</summary>
    private static bool IsOurs(string name) => name.StartsWith("\"shardstore", StringComparison.Ordinal)
        || name.StartsWith("\"admin|", StringComparison.Ordinal)
        || AllCommands.Table.WithSubcommands.Any(row =>
            row is { Level: > CommandLevel.Release12, Name: not ("move" or "swapdb") } && name[1..^1] == row.Name)
        || name.Trim('"').Split('|')[0] is "waitaof" or "clusterscan" or "commandlog" or "json.debug"
        || name.Trim('"') is "hexpire" or "hpexpire" or "hexpireat" or "hpexpireat" or "httl" or "hpttl"
            or "hexpiretime" or "hpexpiretime" or "hpersist"
        || name is "\"client|setinfo\"" or "\"client|no-touch\"" or "\"client|maint_notifications\""
            or "\"cluster|slot-stats\"" or "\"cluster|myshardid\"";
}
