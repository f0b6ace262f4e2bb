using ShardStore.Node.Tests.Commands;

namespace ShardStore.Node.Tests.Server;

public sealed class SecretsTests
{
    private const string Script = "\"return redis.call('auth', ARGV[1])\"";

    private static readonly string[] s_commands =
    [
        "auth s3cret", "AUTH user s3cret", "auth a b s3cret", "hello 3 auth user s3cret", "hello 3 auth user a s3cret",
        "acl setuser u >s3cret bad", "acl setuser u <s3cret", "acl setuser u #s3cret", "acl setuser u !s3cret",
        "acl setuser u (>s3cret ~k)", "acl setuser u (+get >s3cret)", "acl setuser u (>s3cret",
        "config set masterauth s3cret", "config set maxmemory requirepass s3cret",
        "config set timeout 0 requirepass s3cret", "migrate host 1 k 0 5 AUTH s3cret",
        "migrate host 1 k 0 5 auth2 user s3cret", "sentinel set m auth-pass s3cret",
        "eval \"return redis.call('AUTH', 's3cret')\" 0", $"eval {Script} 0 s3cret",
        "eval \"return redis.pcall(unpack(ARGV))\" 0 config set requirepass s3cret",
        "script load \"return redis.call([[auth]], [[s3cret]])\"", "fcall login 0 s3cret", "evalsha ~ 0 s3cret",
    ];

    [Theory]
    [InlineData("")]
    [InlineData("shardstore.once 1 1 1 ")]
    [InlineData("shardstore.once 1 1 ")]
    [InlineData("shardstore.once 1 1 1 shardstore.once 1 1 2 ")]
    [InlineData("acl dryrun default ")]
    [InlineData("command getkeys ")]
    [InlineData("multi;")]
    public async Task No_password_reaches_a_monitor_the_slow_log_or_a_reply(string wrapper)
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        using var monitor = await cluster.ConnectAsync();
        var digest = client.Call($"script load {Script}").Trim('"');
        Assert.Equal("\"lib\"", client.Call("function load \"#!lua name=lib\\nredis.register_function('login', "
            + "function(keys, args) return redis.call('auth', args[1]) end)\""));
        Assert.Equal("+OK", client.Call("config set slowlog-log-slower-than 0 slowlog-max-len 1000"));
        Assert.Equal("+OK", monitor.Call("monitor"));

        List<string> seen = [];
        foreach (var command in s_commands.Select(line => line.Replace("~ 0", $"{digest} 0", StringComparison.Ordinal)))
            seen.AddRange($"{wrapper}{command}{(wrapper == "multi;" ? ";exec" : "")}".Split(';').Select(client.Call));
        client.Call("echo done");
        do
            seen.Add(monitor.Read());
        while (!seen[^1].EndsWith("\"done\"", StringComparison.Ordinal));
        seen.Add(client.Call("slowlog get -1"));

        Assert.Contains("\"done\"", seen[^1]);
        Assert.All(seen, line => Assert.DoesNotContain("s3cret", line));
    }

    [Theory]
    [InlineData("set auth token", "\"set\" \"auth\" \"token\"")]
    [InlineData("shardstore.once 1 1 1 set auth token", "\"1\" \"set\" \"auth\" \"token\"")]
    [InlineData("eval \"return 'author'\" 0 hello world", "\"return 'author'\" \"0\" \"hello\" \"world\"")]
    [InlineData("shardstore.once 1 1 1 auth user pass", "\"1\" \"auth\" \"(redacted)\" \"(redacted)\"")]
    public async Task A_monitor_sees_the_other_arguments(string command, string ending)
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        using var monitor = await cluster.ConnectAsync();
        Assert.Equal("+OK", monitor.Call("monitor"));

        client.Call(command);

        Assert.EndsWith(ending, monitor.Read());
    }
}
