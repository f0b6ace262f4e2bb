using System.Text;
using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Node.Network.Tls;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;
using static ShardStore.Cluster.Tests.Standalone.StandaloneNodes;

namespace ShardStore.Cluster.Tests.Import;

/// <summary>Logging in to a source, and finding out what would stop its import.</summary>
[Collection(nameof(ImportCollection))]
[Trait("Category", Categories.Slow)]
public sealed class ImportSourceTests(StandaloneNodes nodes) : ImportTestBase(nodes)
{
    [ToolFact(RedisProcess.Path)]
    public async Task A_source_may_require_a_client_certificate_and_a_password_without_a_user()
    {
        using var client = await Nodes.ConnectToEmptyAsync();
        var (files, port) = (CertificateFolder.Open(Folder, TimeSpan.FromDays(1)), Ports.Free(1)[0]);
        files.Issue("own", ["127.0.0.1"]);
        var (ca, certificate, key) = (files.At("ca.crt"), files.At("own.crt"), files.At("own.key"));
        using var redis = await StartRedisAsync("--requirepass", "sesame", "--tls-port", $"{port}",
            "--tls-ca-cert-file", ca, "--tls-cert-file", certificate, "--tls-key-file", key);
        using var source = await RespClient.ConnectAsync(redis.Port);
        source.Pipeline("auth sesame", "set greeting hello");
        var url = $"rediss://sesame@127.0.0.1:{port}";

        (await ImportAsync(url, "--source-ca-file", ca)).AssertRefused(1, "--source-cert-file");
        (await ImportAsync(url, "--source-ca-file", ca, "--source-cert-file", certificate, "--source-key-file", key))
            .Checked();

        Expect(client, "get greeting -> \"hello\"");
    }

    [ToolFact(RedisProcess.Path)]
    public async Task A_password_that_the_source_repeats_is_not_shown()
    {
        using var redis = await StartRedisAsync("--rename-command", "auth", "");

        var import = await InProcessCommand.RunAsync(Arguments($"redis://:sesame@127.0.0.1:{redis.Port}"));

        Assert.Contains("refused AUTH", import.Errors);
        Assert.DoesNotContain("sesame", import.Errors);
    }

    [ToolFact(RedisProcess.Path)]
    public async Task A_dry_run_finds_what_would_stop_the_import()
    {
        using var client = await Nodes.ConnectToEmptyAsync();
        using var redis = await StartRedisAsync();
        using var source = await RespClient.ConnectAsync(redis.Port);
        var url = $"redis://127.0.0.1:{redis.Port}";
        var huge = "#!lua name=huge\nredis.register_function('two', function() end) --" + new string('x', 600_000);
        source.Pipeline("set k 1", "function load " + Library);
        source.Call([.. new[] { "function", "load", huge }.Select(Encoding.ASCII.GetBytes)]);
        (await ImportAsync(url, "--dry-run")).AssertRefused(1, "name=huge", "--skip-unsupported");

        client.Pipeline("function flush", "function load " + Library.Replace("imported", "other"));
        (await ImportAsync(url, "--dry-run", "--skip-unsupported")).AssertRefused(1, "function one", "other");

        client.Pipeline("function flush", "set present 1");
        (await ImportAsync(url, "--dry-run", "--skip-unsupported")).AssertRefused(1, "contains keys");

        client.Call("del present");
        source.Call("acl setuser default -dump");
        (await ImportAsync(url, "--dry-run", "--skip-unsupported")).AssertRefused(1, "NOPERM", "dump");

        source.Pipeline("acl setuser default +dump", "setrange large 30000000 x");
        client.Call("config set maxmemory 4mb");
        var tooLarge = await ImportAsync(url, "--dry-run", "--skip-unsupported");
        client.Call("config set maxmemory 0");
        tooLarge.AssertRefused(1, "needs at least", "maxmemory");

        source.Call("del large");
        (await ImportAsync(url, "--dry-run", "--skip-unsupported")).Checked();
        Expect(client, "dbsize -> :0");
        (await ImportAsync(url, "--skip-unsupported")).Checked();
        Expect(client, "fcall one 1 k -> :1");
    }

    [Fact]
    public async Task A_source_that_replicates_scripts_as_text_is_refused()
    {
        using var client = await Nodes.ConnectToEmptyAsync();
        using var known = new ScriptedSource { Info = "redis_version:4.0.14\r\ncmdstat_evalsha:calls=1" };
        using var unexpected = new ScriptedSource("EVAL redis.call('incr','undeclared') 0");

        (await ImportAsync(known.Url, "--dry-run")).AssertRefused(1, "(EVAL) as text");
        (await ImportAsync(unexpected.Url)).AssertRefused(1, "(EVAL) as text");
    }
}
