using System.Net;
using System.Net.Http.Json;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Dashboard;

/// <summary>A cluster with a password shows its dashboard to those who log in.</summary>
[Trait("Category", Categories.Processes)]
public sealed class LoginTests
{
    private static readonly ClusterShape Shape = new() { Nodes = 1, Shards = 2, Replicas = 1 };

    [ToolFact(BrowserPage.Browser)]
    public async Task Whoever_logs_in_goes_on_where_the_page_was_and_takes_it_along()
    {
        await using var cluster = await LiveCluster.StartAsync(Shape);
        await using var page = await BrowserPage.OpenAsync(cluster.AdminPorts[0], "/nodes");
        await page.ClickButtonAsync("Drain n1");
        await page.WaitTextAsync("Drain n1?");
        using (var client = await cluster.ConnectAsync())
            Assert.Equal("+OK", client.Call("config set requirepass secret"));

        await page.FillAsync("Password", "wrong");
        await page.PressEnterAsync();
        await page.WaitTextAsync(await RefusalAsync(cluster.AdminPorts[0]));
        await page.FillAsync("Password", "secret");
        await page.PressEnterAsync();

        await page.ClickButtonAsync("Drain");
        await page.WaitTextAsync("n1 is draining: ");
        await page.ClickButtonAsync("Close");
        await page.ClickButtonAsync("Log out");
        await page.WaitTextAsync("Asking this node …");
        await page.WaitTextAsync("Log in to ShardStore");
        Assert.DoesNotContain("n1", await page.TextAsync(), StringComparison.Ordinal);
    }

    [ToolFact(BrowserPage.Browser)]
    public async Task A_viewer_sees_only_permitted_data_and_sees_it_as_text()
    {
        const string key = "public<img/src=x>";
        await using var cluster = await LiveCluster.StartAsync(Shape);
        using var client = await cluster.ConnectAsync();
        string[] commands =
        [
            "config set slowlog-log-slower-than 0", "client setname <b>shop</b>", $"set {key} 1", "set private 1",
            "acl setuser viewer on >pw +admin|view +get ~public*", "config set requirepass secret",
        ];
        Assert.All(commands, command => Assert.Equal("+OK", client.Call(command)));
        await using var page = await BrowserPage.OpenAsync(cluster.AdminPorts[0], "/nodes");
        await page.FillAsync("User", "viewer");
        await page.FillAsync("Password", "pw");
        await page.PressEnterAsync();
        Assert.DoesNotContain("Drain", await page.WaitMatchAsync(@"n1\tup"));

        await page.GoAsync("/workload");
        await page.ClickButtonAsync("Find the biggest keys");
        Assert.DoesNotContain("private", await page.WaitMatchAsync(key, "may not read this key", "slow log is hidden"));

        Assert.Equal("+OK", client.Call("acl setuser viewer +slowlog|get"));
        await page.WaitMatchAsync($"set {key} 1", "<b>shop</b>");
        Assert.Equal("0", await page.RunAsync("document.querySelectorAll('img, b').length"));
    }

    /// <summary>What the node says to the same login.</summary>
    private static async Task<string> RefusalAsync(int port)
    {
        using var http = new HttpClient();
        using var answer = await http.PostAsJsonAsync(
            new Uri($"http://127.0.0.1:{port}/api/v1/session"), new { user = "default", password = "wrong" });
        Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
        return (await answer.Content.ReadFromJsonAsync<ProblemView>())!.Detail;
    }
}
