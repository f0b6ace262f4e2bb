using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Dashboard;

/// <summary>Every page of the dashboard, while a cluster loses first one node and then its majority.</summary>
[Trait("Category", Categories.Processes)]
public sealed class OutageTests
{
    private const string AllPanelsWork = @"(?s)\A(?!.*Not available)";
    private const string NoOutlook = "no capacity outlook while shards are unavailable";

    private static readonly ClusterShape s_shape = new() { Shards = 6, More = ["--forecast-step-seconds", "1"] };

    /// <summary>Each row is a path, followed by the patterns that its text must match.</summary>
    private static readonly string[][] s_healthy =
    [
        ["/nodes", @"n3\tup\t\d+ %", "18 of 18"],
        ["/nodes/n3", @"CPU\s+\d+ %", "chance of exceeding the limit", "Showing 6 of 6 shards"],
        ["/shards", "Every shard, requests/s", @"6\tserving\t"],
        ["/shards/3", @"\tleader\tin sync", "Requests/s in the next"],
        ["/balancing", @"Controller\s+n\d", "short of"],
        ["/workload", "Hot keys", "Slow log"],
        ["/tenants", "The policy defines no tenants"],
        ["/changes", "There are no change streams"],
        ["/backups", @"Shards with a record\s+6 of 6", @"Newest restorable time\s+\d.* ago", @"Retention\s+7 d",
            @"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\s"],
        ["/events", "Bootstrapped cluster"],
        ["/runbook", "A node is down", "A disk is full"],
        // On a busy machine, the nodes may raise alerts about stalls and CPU.
        ["/", "(Healthy|Serving, with warnings|Needs attention): ", @"Shards serving\s+6 of 6",
            @"Under-replicated\s+0\s+Backup age\s+\d"],
    ];

    private static readonly string[][] s_nodeDown =
    [
        ["/nodes", @"n3\tdown for [^\t]+(\s+–){6}\t6\t–", @"n2\tup\t\d+ %", "down: n3", AllPanelsWork],
        ["/nodes/n3", @"CPU\s+–\s+Requests/s\s+–", "Not available: n3 is not reporting its load"],
        ["/shards", @"3\tserving with 2 of 3 replicas", @"n3 \(down\)", AllPanelsWork],
        ["/shards/3", @"n3\t.*\tvoter\tunreachable", @"(?s)\A(?!.*n3 peaks at)"],
        ["/balancing", @"CPU cores in use\s+[\d.]+ of 2\s", AllPanelsWork],
        ["/workload", @"not included: n3\.", AllPanelsWork],
        ["/backups", @"not included: n3\.", AllPanelsWork],
        ["/events", "Too few live replicas of 6 shards", AllPanelsWork],
        ["/runbook/nodeDown", "--join-existing"],
        ["/", "What to do: Start the node with", @"Under-replicated\s+6\s",
            @"n3\tdown for [^\t]+\t–\s+–", AllPanelsWork],
    ];

    private static readonly string[][] s_majorityLost =
    [
        ["/shards", @"(?s)(\tunavailable\t[\d–]+\tnone\t[^\t]+\t–\t–\t–.*){6}", AllPanelsWork],
        ["/shards/3", @"Leader\s+none", "Not available: shard 3 is not serving requests"],
        ["/workload", @"not included: n2, n3\.", AllPanelsWork],
        ["/backups", "A backup cannot finish", AllPanelsWork],
        ["/runbook/shardWithoutMajority", "Do not restart the remaining nodes"],
        ["/balancing", @"Controller\s+none", NoOutlook],
        ["/events", "not recorded while there is no controller", AllPanelsWork],
        ["/nodes/n2", @"CPU\s+–\s+Requests/s\s+–"],
        ["/nodes", @"n2\tdown for [^\t]+(\s+–){6}", "state of 6 shards is unknown", AllPanelsWork],
        ["/", "What to do: Start the nodes", @"\d\d alerts since", NoOutlook, AllPanelsWork],
    ];

    [ToolFact(BrowserPage.Browser)]
    public async Task Every_page_says_what_is_wrong_and_shows_no_stale_metrics()
    {
        await using var cluster = await LiveCluster.StartAsync(s_shape);
        await using var page = await BrowserPage.OpenAsync(cluster.AdminPorts[0], "/backups");
        await page.WaitTextAsync("No single backup has been taken since the nodes started.");
        await Ctl.RunAsync(cluster.AdminPorts[0], "backup", "--to", Path.Combine(cluster.Folder, "backup"));
        await page.WaitTextAsync("No continuous backup is running.");
        await Ctl.RunAsync(cluster.AdminPorts[0], "backup", "start", "--to", Path.Combine(cluster.Folder, "archive"));
        await VisitAsync(page, s_healthy, AllPanelsWork);

        await RemovedNodesLeaveSixMembersTheirLinesAsync(page);

        await cluster.KillAsync(2);
        await CountsCommandsOfOtherNodesAsync(cluster, page);
        await VisitAsync(page, s_nodeDown, @"Degraded: n3 is down\.");

        await cluster.KillAsync(1);
        await VisitAsync(
            page, s_majorityLost, "Unavailable: 6 of 6 shards cannot serve requests, because n2 and n3 are down");

        await cluster.KillAsync(0);
        await page.WaitTextAsync("This node is not responding");
        Assert.DoesNotContain("Requests/s", await page.TextAsync());
    }

    private static async Task RemovedNodesLeaveSixMembersTheirLinesAsync(BrowserPage page) => Assert.Equal(
        "n1,n2,n3,n4,n5,n6,highest removed node",
        await page.RunAsync("""
            import('/history.js').then(({ linesByNode }) => linesByNode(
              [1, 2, 3, 4, 5, 6, 7, 8].map(id => ({ id, startUnixMs: 0, stepSeconds: 1, values: [id] })),
              [1, 2, 3, 4, 5, 6].map(number => ({ number, name: `n${number}` }))).map(line => line.name).join())
            """));

    private static async Task CountsCommandsOfOtherNodesAsync(LiveCluster cluster, BrowserPage page)
    {
        using var client = await cluster.ConnectAsync(1);
        await page.GoAsync("/workload");
        await Waiting.UntilAsync(
            async () => client.Call("ping") == "+PONG" && (await page.TextAsync()).Contains("\nPING\t"),
            LiveCluster.ReadyTimeout, () => "the page shows no rate for PING");
        Assert.StartsWith("-ERR", client.Call("echo"));
        await page.ChooseAsync("Period", "S");
        await page.WaitMatchAsync(@"ECHO\t0\t0 %\t–\t–\t0\t1\n");
    }

    /// <summary>Also checks that every page fits the width of a phone, and the overview the screen of a laptop.
    /// </summary>
    private static async Task VisitAsync(BrowserPage page, string[][] rows, string onEveryPage)
    {
        foreach (var row in rows)
        {
            await page.GoAsync(row[0]);
            await page.WaitMatchAsync([onEveryPage, " nodes up · ", .. row[1..]]);
            if (row[0] == "/")
                Assert.Equal("768", await page.RunAsync("document.documentElement.scrollHeight"));
            await page.ResizeAsync(390, 800);
            await Waiting.UntilAsync(
                async () => await page.RunAsync("document.documentElement.scrollWidth <= 390") == "true",
                LiveCluster.ReadyTimeout, () => $"{row[0]} is wider than a phone");
            await page.ResizeAsync(1366, 768);
        }
    }
}
