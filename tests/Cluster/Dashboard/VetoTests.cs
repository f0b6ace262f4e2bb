using ShardStore.Cluster.Tests.Recommendations;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Dashboard;

/// <summary>An operator decides about proposals by the dashboard, and says why.</summary>
[Trait("Category", Categories.Processes)]
public sealed class VetoTests
{
    private const string Hot = "n1";
    private const string Reason = "<img src=x onerror=\"document.title='run'\"> & <b>not on a Friday</b>";

    private const string Policy = """
        {
          "format": 1, "mode": "reactive", "execution": "approve",
          "triggers": { "threshold": 0.5, "horizonMinutes": 0.5 },
          "limits": { "settleSeconds": 0 }
        }
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    /// <summary>However busy the machine is, reads fill the first node, and the others have room: load that goes from
    /// one full node to another is no gain.</summary>
    private static readonly ClusterShape Shape = new()
    {
        Shards = 12,
        Replicas = 1,
        CapacityCores = 8,
        CapacityCoresOfFirst = 0.1,
        Loops = 1,
        UsesProcesses = true,
        More = ["--forecast-step-seconds", "3"],
    };

    [ToolFact(BrowserPage.Browser)]
    public async Task A_veto_tells_others_its_reason_which_is_never_markup()
    {
        await using var cluster = await LiveCluster.StartAsync(Shape);
        using var api = new AdminApi(cluster.AdminPorts);
        var led = (await api.ShardsAsync()).Where(shard => shard.Leader == Hot).Select(shard => shard.Id);
        await using var load = await ReadLoad.StartAsync(cluster.Endpoints, led, Shape.Shards);
        await api.SetPolicyAsync(Policy);
        await Waiting.UntilAsync(
            async () => (await api.RecommendationsAsync()).Any(row => row.NeedsApproval && row.Id is not null),
            Patience, () => $"no proposal to take load off {Hot}");
        await using var page = await BrowserPage.OpenAsync(cluster.AdminPorts[0], "/balancing");

        await page.WaitTextAsync("waits for approval");
        var veto = await page.RunAsync("document.querySelector('[data-action=veto]').ariaLabel");
        await page.ClickButtonAsync(veto);
        await page.FillAsync("For how many minutes?", "30", "spinbutton");
        await page.FillAsync("Reason (shown to other operators)", Reason);
        await page.PressEnterAsync();
        await page.WaitTextAsync(" stays until ");
        await page.ClickButtonAsync("Close");

        await page.GoAsync("/events");
        await page.WaitTextAsync(Reason);
        Assert.Equal("0", await page.RunAsync("document.querySelectorAll('img, b').length"));
        Assert.Equal("Events · ShardStore", await page.RunAsync("document.title"));
        var vetoed = (await api.OutcomesAsync()).Single(row => row.State == "vetoed");
        Assert.Equal($"Veto shard {vetoed.Shard}, {vetoed.From} to {vetoed.To}", veto);
        Assert.Equal(Reason, vetoed.Reason);
        Assert.Equal(30 * 60_000, vetoed.VetoedUntilUnixMs - vetoed.EndedUnixMs);
    }
}
