using System.Text.Json;
using ShardStore.Cluster.Tests.Clients;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Docs;

/// <summary>The tools at a cluster with TLS and a password.</summary>
[Trait("Category", Categories.Processes)]
public sealed class FirstClusterTests(FirstCluster cluster) : IClassFixture<FirstCluster>
{
    private const string Ctl = "shardstore ctl --admin https://10.0.0.1:8001 --ca certs/ca.crt";
    private const string Bench = "shardstore bench --endpoints 10.0.0.2:7001 --tls --tls-ca-file certs/ca.crt "
        + "--seconds 3 --connections 8 --keys 500";
    private const string RedisCli =
        "REDISCLI_AUTH=$(cat certs/password) redis-cli -h 10.0.0.1 -p 7001 --tls --cacert certs/ca.crt";
    private const string RedisPy = OutsidePrograms.RedisPy;
    private const string Login = "--user default --password-file certs/password";

    [Fact]
    public async Task Each_question_of_the_page_is_answered_as_it_is_shown()
    {
        Assert.NotEmpty(FirstCluster.Questions);
        foreach (var line in FirstCluster.Questions)
            Assert.Contains("3 of 3 up", (await cluster.RunAsync(line)).Checked());
    }

    [ToolFact(OutsidePrograms.RedisCli)]
    public async Task A_job_queue_works_on_each_standalone_port_but_only_with_TLS_and_the_password()
    {
        var certs = Path.Combine(cluster.Folder, "certs");
        var password = (await File.ReadAllTextAsync(Path.Combine(certs, "password"))).Trim();
        for (var node = 1; node <= 3; node++)
        {
            await JobQueue.AssertWorksOnlySecurelyAsync(
                FirstCluster.Localize($"10.0.0.{node}"), 6379, Path.Combine(certs, "ca.crt"), password);
        }
    }

    [Fact]
    public async Task Only_the_owner_can_read_the_keys_and_the_password()
    {
        string[] created = ["ca.key", "n1.key", "n2.key", "n3.key", "client.key", "password"];
        var installed = Enumerable.Range(1, 3).SelectMany(
            node => new[] { $"n{node}.key", "password" }, (node, file) => $"{cluster.ConfigurationOf(node)}/{file}");
        foreach (var file in created.Select(name => $"certs/{name}").Concat(installed))
            Assert.Equal($"600 {file}", (await cluster.RunAsync($"stat -c '%a %n' {file}")).Checked().Trim());
    }

    [Fact]
    public async Task The_password_command_that_certs_prints_creates_a_private_file()
    {
        var hint = (await cluster.RunAsync("shardstore certs --to hinted")).Checked();
        var command = hint.Split('\n').Single(line => line.Contains("/dev/urandom", StringComparison.Ordinal));
        var mode = await cluster.RunAsync($"umask 022; {command}; stat -c %a hinted/password");
        Assert.Equal("600", mode.Checked().Trim());
    }

    [ToolFact(OutsidePrograms.RedisCli, RedisPy, NodePackages.Node, NodePackages.Npm)]
    public async Task Each_client_sample_writes_and_reads_over_TLS()
    {
        var page = await File.ReadAllTextAsync(Path.Combine(DocPages.Root, "docs", "clients.md"));
        var samples = new[] { "sh", "python", "js", "csharp" }
            .SelectMany(language => DocPages.Blocks(page, language), (language, code) => (language, code)).ToList();
        Assert.Equal(6, samples.Count);
        foreach (var (language, code) in samples)
        {
            // Each sample must read its own value. The key is deleted because another test counts the keys.
            var value = $"from-{Guid.NewGuid():N}";
            var result = await ClientSample.RunAsync(cluster, language, code.Replace("hello", value));
            (await cluster.RunAsync($"{RedisCli} -c DEL greeting")).Checked();
            Assert.EndsWith(value, result.Checked().Trim());
        }
    }

    [Fact]
    public async Task A_backup_of_it_goes_into_another_one()
    {
        var load = await RunAsync($"{Bench} {Login} --verify --value 20000 --json");
        var written = load.GetProperty("verified").GetProperty("keys").GetInt64();
        Assert.NotEqual(0, written);
        Assert.Equal(0, load.GetProperty("errors").GetInt64());
        var backup = await RunAsync($"{Ctl} {Login} backup --to backup --json");
        // Four for each of the three nodes, or one for each event loop.
        Assert.Equal(3 * Math.Max(4, Environment.ProcessorCount), backup.GetProperty("shards").GetInt32());

        await using var other = await SecondClusterAsync();
        var restored = await RunAsync(
            $"shardstore ctl --admin https://10.0.0.9:8001 --ca certs/ca.crt {Login} restore --from backup --verify "
            + "--tls-cert-file certs/client.crt --tls-key-file certs/client.key --json");
        Assert.Equal(written, restored.GetProperty("keysReadBack").GetInt64());
    }

    [ToolFact(OutsidePrograms.RedisCli)]
    public async Task A_user_does_what_its_roles_allow()
    {
        await AddUserAsync("ann", "+admin|view");
        await AddUserAsync("bob", "+admin|backup");
        Assert.Contains("3 of 3 up", (await cluster.RunAsync($"{Ctl} {LoginOf("ann")} status")).Checked());
        (await cluster.RunAsync($"{Ctl} {LoginOf("ann")} migrate 1 --to n2"))
            .AssertRefused(1, "needs the role operate, which user 'ann' does not have");
        (await cluster.RunAsync($"{Ctl} {LoginOf("ann")} backup --to ann"))
            .AssertRefused(1, "needs the role backup, which user 'ann' does not have");
        (await cluster.RunAsync($"{Ctl} {LoginOf("bob")} backup --to bob")).Checked();
        (await cluster.RunAsync($"{Bench} {LoginOf("bob")}")).AssertRefused(1, "NOPERM");
    }

    [Theory]
    [InlineData(Ctl, "status")]
    [InlineData(Ctl, "nodes")]
    [InlineData(Ctl, "migrate 1 --from n1 --to n2")]
    [InlineData(Ctl, "backup --to refused")]
    [InlineData(Bench, "")]
    public async Task Who_is_not_known_is_told_so_in_one_line(string tool, string command)
    {
        (await cluster.RunAsync("echo wrong > wrong")).Checked();
        (await cluster.RunAsync($"{tool} {command}")).AssertRefused(1, "--password-file");
        (await cluster.RunAsync($"{tool} --password-file wrong {command}")).AssertRefused(1, Unknown(tool, "default"));
        (await cluster.RunAsync($"{tool} --user nobody --password-file certs/password {command}"))
            .AssertRefused(1, Unknown(tool, "nobody"));
        (await cluster.RunAsync($"{tool} --password-file missing {command}"))
            .AssertRefused(2, "--password-file 'missing': no such file");
        (await cluster.RunAsync($"SHARDSTORE_PASSWORD_FILE=missing {tool} {command}"))
            .AssertRefused(tool == Ctl ? 1 : 2, "--password-file 'missing'");
        // Who has proven itself need not wait after wrong passwords.
        (await cluster.RunAsync($"{Ctl} {Login} status")).Checked();
    }

    private static string Unknown(string tool, string user) => tool == Ctl
        ? $"user '{user}': does not exist, is disabled or has a different password"
        : "the login failed with WRONGPASS";

    private static string LoginOf(string user) => $"--user {user} --password-file {user}.password";

    private async Task AddUserAsync(string name, string rules)
    {
        var added = await cluster.RunAsync(
            $"echo of-{name} > {name}.password; {RedisCli} acl setuser {name} on '>of-{name}' '{rules}'");
        Assert.Equal("OK", added.Checked().Trim());
    }

    /// <summary>One node that wants a certificate of its clients, too.</summary>
    private async Task<IAsyncDisposable> SecondClusterAsync()
    {
        (await cluster.RunAsync("shardstore certs --to certs --nodes m1=10.0.0.9")).Checked();
        var node = cluster.Start(
            "node --id m1 --dir m1 --listen 10.0.0.9:7001 --tls-listen 10.0.0.9:7001 --peer-listen 10.0.0.9:7101 "
            + "--admin-listen 10.0.0.9:8001 --tls-admin --tls-peers yes --tls-ca-file certs/ca.crt "
            + "--tls-cert-file certs/m1.crt --tls-key-file certs/m1.key --password-file certs/password --shards 2 "
            + "--memory-mb 128");
        await Waiting.UntilAsync(
            async () => (await cluster.RunAsync(
                $"shardstore ctl --admin https://10.0.0.9:8001 --ca certs/ca.crt {Login} status")).ExitCode == 0,
            LiveCluster.ReadyTimeout, () => node.Errors);
        return node;
    }

    private async Task<JsonElement> RunAsync(string line) =>
        JsonSerializer.Deserialize<JsonElement>((await cluster.RunAsync(line)).Checked());
}
