using ShardStore.Cluster.Tests.Recommendations;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Load;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Dashboard;

/// <summary>The page of the gains in a real browser, on one node that serves a single hot key.</summary>
[Trait("Category", Categories.Processes)]
public sealed class GainsPageTests
{
    /// <summary>Reads the slots that the heat map shows as busiest in the past, and in the forecast.</summary>
    private const string PointAtHottest = """
        [0.78, 0.99].map(part => {
          const canvas = document.querySelector('#slots canvas');
          if (!canvas?.height) return '';
          const { data } = canvas.getContext('2d').getImageData(Math.floor(part * canvas.width), 0, 1, canvas.height);
          const alphas = Array.from({ length: 32 }, (_, row) => data[4 * (15 * row + 7) + 3]);
          const { left, top } = canvas.getBoundingClientRect();
          canvas.dispatchEvent(new PointerEvent('pointermove', {
            clientX: left + part * canvas.width, clientY: top + 15 * alphas.indexOf(Math.max(...alphas)) + 7,
          }));
          return canvas.nextElementSibling.textContent;
        }).join('; ')
        """;

    private static readonly ClusterShape s_shape = new()
    {
        Nodes = 1,
        Shards = 2,
        Replicas = 1,
        Loops = 1,
        CapacityCores = 8,
        More = ["--forecast-step-seconds", "1"],
    };

    [ToolFact(BrowserPage.Browser)]
    public async Task It_shows_the_gains_the_announced_events_and_the_hot_slots()
    {
        await using var cluster = await LiveCluster.StartAsync(s_shape);
        using var api = new AdminApi(cluster.AdminPorts);
        await using var load = await ReadLoad.StartAsync(cluster.Endpoints, [2], s_shape.Shards);
        var slot = Resp.HashSlot.Of(System.Text.Encoding.UTF8.GetBytes(CheckedLoad.KeysOf(1, 2, "hot-", 1).Single()));
        var start = DateTime.UtcNow.AddDays(2);
        await api.SetPolicyAsync($$"""
            { "format": 1, "splits": "off", "profiles": [{ "cluster": true, "events": [
              { "name": "<b>sale</b>", "start": "{{start:s}}Z", "minutes": 30, "factor": 1000 },
              { "name": "holiday", "start": "{{start.AddDays(1):s}}Z", "minutes": 30, "factor": 0.5 }] }] }
            """);
        await using var page = await BrowserPage.OpenAsync(cluster.AdminPorts[0], "/balancing#range=2min");

        await page.ClickLinkAsync("Gains");
        await page.WaitMatchAsync(
            @"Avoided\s+0\s", @"Over capacity\t0 s\t0 s\t0 s", @"Leader transfers\s+0\s",
            @"<b>sale</b>\tthe cluster\t[^\t]+\t30 min\t1000\tnot ready\t.*add nodes", @"holiday\t.*\tready\t");
        var range = $"Slots {slot / 512 * 512}–{(slot / 512 * 512) + 511}, [^;]+ requests/s";
        var pointed = "";
        await Waiting.UntilAsync(
            async () => System.Text.RegularExpressions.Regex.IsMatch(
                pointed = await page.RunAsync(PointAtHottest), $"{range} measured; {range} forecast"),
            TimeSpan.FromSeconds(60), () => $"the heat map shows '{pointed}' instead of slot {slot}");

        await api.ReshardAsync(new ReshardRequest("split", [1]));
        await page.GoAsync("/shards/1");
        await page.WaitMatchAsync("has replaced this shard by shards 3, 4", @"(?s)\A(?!.*Not available)");
        await page.ClickLinkAsync("Shard 3");
        await page.WaitTextAsync("has created this shard from shard 1");
    }
}
