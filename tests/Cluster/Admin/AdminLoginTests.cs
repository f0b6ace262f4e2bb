using System.Net.Http.Headers;
using System.Text;
using ShardStore.Cluster.Tests.Life;
using ShardStore.Cluster.Tests.Tls;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Admin;

/// <summary>A cluster with a password, through the programs that ask its admin API.</summary>
[Trait("Category", Categories.Processes)]
public sealed class AdminLoginTests : IDisposable
{
    private const string RedisCli = OutsidePrograms.RedisCli;
    private const string Password = "secret";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly string _passwordFile = Path.GetTempFileName();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(10) };

    public AdminLoginTests() => File.WriteAllText(_passwordFile, Password + "\n");

    public void Dispose()
    {
        File.Delete(_passwordFile);
        _http.Dispose();
    }

    [ToolFact(RedisCli)]
    public async Task With_the_password_every_node_answers_a_new_one_joins_and_a_scraper_may_only_look()
    {
        await using var cluster = await LiveCluster.StartAsync();
        await SetPasswordAsync(cluster);
        await WithEveryNodeAsync(cluster, "http");
        var (code, _, errors) = await NodeProcess.RunAsync(
            "ctl", "nodes", "--admin", $"http://127.0.0.1:{cluster.AdminPorts[0]}");
        new ToolResult(code, "", errors).AssertRefused(
            1, "needs a login", "--password-file FILE or SHARDSTORE_PASSWORD_FILE");

        await using var added = new EnteredNode(cluster, "n4", cluster.AdminPorts[1]);
        var refused = await NodeProcess.RunAsync(added.Arguments);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("needs a login", refused.Errors);
        await using var process = NodeProcess.StartUnder(WithPassword(), added.Arguments);
        await Waiting.UntilAsync(
            async () => (await CtlAsync(cluster.AdminPorts[0], "http", "nodes")).Output.Contains("n4"), Patience,
            () => process.Errors + process.Output);
        await Waiting.UntilAsync(
            async () => (await CtlAsync(added.AdminPort, "http", "recommendations")).ExitCode == 0, Patience,
            () => process.Errors + process.Output);
        Assert.DoesNotContain(Password, cluster.Errors() + process.Errors + process.Output);
        await AssertScraperMayOnlyLookAsync(cluster);
    }

    private async Task AssertScraperMayOnlyLookAsync(LiveCluster cluster)
    {
        var made = await ToolProcess.RunAsync(
            RedisCli, "-p", $"{cluster.Ports[1]}", "--no-auth-warning", "-a", Password,
            "acl", "setuser", "prometheus", "on", ">scrape", "+admin|view");
        Assert.Equal("OK", made.Checked().Trim());
        for (var node = 0; node < cluster.Count; node++)
        {
            var port = cluster.AdminPorts[node];
            await Waiting.UntilAsync(
                async () => await AskAsync(HttpMethod.Get, port, "/metrics", "prometheus:scrape") == 200, Patience,
                cluster.Errors);
            Assert.Equal(401, await AskAsync(HttpMethod.Get, port, "/metrics", "prometheus:wrong"));
            Assert.Equal(403, await AskAsync(HttpMethod.Post, port, "/api/v1/nodes/n1/drain", "prometheus:scrape"));
            Assert.Equal(200, await AskAsync(HttpMethod.Get, port, "/readyz", login: null));
        }
    }

    [Fact]
    public async Task A_node_that_cannot_know_its_users_answers_only_probes_and_monitoring()
    {
        await using var cluster = await LiveCluster.StartAsync();
        for (var node = 0; node < cluster.Count; node++)
            await cluster.KillAsync(node);
        cluster.Start(2);
        await Waiting.UntilAsync(
            async () => (await TextAsync(cluster.AdminPorts[2], "/healthz")).Text == "ok\n", Patience, cluster.Errors);
        Assert.Contains("the metadata group has no leader", (await TextAsync(cluster.AdminPorts[2], "/readyz")).Text);
        await Waiting.UntilAsync(
            async () => (await TextAsync(cluster.AdminPorts[2], "/api/v1/nodes")).Status == 200, Patience,
            cluster.Errors);
        foreach (var answer in await Task.WhenAll(((string[])["keys/hot", "keys/big", "slowlog", "users"])
            .Select(path => TextAsync(cluster.AdminPorts[2], $"/api/v1/{path}"))))
        {
            Assert.Equal(503, answer.Status);
            Assert.Contains("has not loaded the cluster's users yet", answer.Text);
        }
        cluster.Start(0);
        cluster.Start(1);
        await Waiting.UntilAsync(
            async () => (await TextAsync(cluster.AdminPorts[2], "/api/v1/users")).Status == 200, Patience,
            cluster.Errors);
    }

    [LongToolFact(RedisCli)]
    public async Task Nodes_that_speak_https_pass_requests_on_as_well()
    {
        await using var cluster = await TlsCluster.StartSecureAsync(securesAdmin: true);
        await SetPasswordAsync(cluster.Nodes);
        await WithEveryNodeAsync(cluster.Nodes, "https", "--ca", cluster.Authority);
    }

    private static async Task SetPasswordAsync(LiveCluster cluster)
    {
        var set = await ToolProcess.RunAsync(
            RedisCli, "-p", $"{cluster.Ports[0]}", "config", "set", "requirepass", Password);
        Assert.Equal("OK", set.Checked().Trim());
    }

    /// <summary>Only the controller knows recommendations: two of three nodes ask it.</summary>
    private async Task WithEveryNodeAsync(LiveCluster cluster, string scheme, params string[] options)
    {
        foreach (var port in cluster.AdminPorts)
        {
            var last = "";
            await Waiting.UntilAsync(
                async () =>
                {
                    var (code, _, errors) = await CtlAsync(port, scheme, ["recommendations", .. options]);
                    last = errors;
                    return code == 0;
                },
                Patience, () => last + cluster.Errors());
        }
    }

    private async Task<ToolResult> CtlAsync(
        int port, string scheme, params string[] words)
    {
        await using var ctl = NodeProcess.StartUnder(
            WithPassword(), ["ctl", .. words, "--admin", $"{scheme}://127.0.0.1:{port}"]);
        await ctl.WaitForExitAsync(Patience);
        return new ToolResult(ctl.ExitCode, ctl.Output, ctl.Errors);
    }

    private string[] WithPassword() => ["env", $"SHARDSTORE_PASSWORD_FILE={_passwordFile}"];

    private async Task<int> AskAsync(HttpMethod method, int port, string path, string? login)
    {
        using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{port}{path}");
        if (login is not null)
        {
            request.Headers.Authorization = new AuthenticationHeaderValue(
                "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        }
        using var answer = await _http.SendAsync(request);
        return (int)answer.StatusCode;
    }

    /// <summary>Status 0: the port is not open yet.</summary>
    private async Task<(int Status, string Text)> TextAsync(int port, string path)
    {
        try
        {
            using var answer = await _http.GetAsync(new Uri($"http://127.0.0.1:{port}{path}"));
            return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync());
        }
        catch (HttpRequestException)
        {
            return (0, "");
        }
    }
}
