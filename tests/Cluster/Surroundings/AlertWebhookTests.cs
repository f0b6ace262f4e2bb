using ShardStore.Node.ClusterState.Events;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Surroundings;

/// <summary>Real nodes tell a receiver what happens to them.</summary>
public sealed class AlertWebhookTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly string _tokenFile = Path.GetTempFileName();

    public void Dispose() => File.Delete(_tokenFile);

    [LongFact]
    public async Task An_alert_comes_once_and_its_end_once_though_nobody_listened_first_and_the_controller_changed()
    {
        await File.WriteAllTextAsync(_tokenFile, "s3cret\n");
        await using var receiver = new WebhookReceiver("s3cret", refusals: 2);
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape
        {
            Shards = 3,
            More = ["--alert-url", receiver.Url, "--alert-token-file", _tokenFile],
        });
        var controller = await ControllerAsync(cluster);
        var lost = (controller + 1) % cluster.Count;
        await cluster.KillAsync(lost);
        await WaitAsync(receiver, "firing", lost);
        Assert.True(receiver.Refusals <= 0);
        // The controller records a notification only after the receiver has accepted it.
        using var api = new AdminApi([cluster.AdminPorts[controller]]);
        await Waiting.UntilAsync(
            async () => (await api.EventsAsync())
                .Any(each => each.Type == EventTypes.AlertSent && each.Node == $"n{lost + 1}"),
            Patience, () => "the notification is not in the event log");

        // Whoever comes next knows from the cluster's record alone what was told.
        await cluster.StopAsync(controller);
        cluster.Start(controller);
        await ControllerAsync(cluster);
        cluster.Start(lost);
        await WaitAsync(receiver, "resolved", lost);

        Assert.Equal(["firing", "resolved"], receiver.Heard.Where(alert => IsDown(alert, lost))
            .Select(alert => alert.Status));
        Assert.DoesNotContain("s3cret", cluster.Errors());
    }

    /// <summary>The node that decides, once it has.</summary>
    private static async Task<int> ControllerAsync(LiveCluster cluster)
    {
        using var api = new AdminApi(cluster.AdminPorts);
        using var http = new HttpClient();
        int? found = null;
        await Waiting.UntilAsync(
            async () =>
            {
                if ((await api.NodeForecastsAsync()).Count == 0)
                    return false;
                for (var node = 0; node < cluster.Count; node++)
                {
                    if (await IsControllerAsync(http, cluster.AdminPorts[node]))
                        found = node;
                }
                return found is not null;
            },
            Patience, () => $"no node is the controller\n{cluster.Errors()}");
        return found!.Value;
    }

    private static async Task<bool> IsControllerAsync(HttpClient http, int adminPort)
    {
        try
        {
            var metrics = await http.GetStringAsync($"http://127.0.0.1:{adminPort}/metrics");
            return metrics.Contains("\nshardstore_is_controller 1\n", StringComparison.Ordinal);
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private static bool IsDown(HeardAlert alert, int node) => alert.Name == "nodeDown" && alert.Node == $"n{node + 1}";

    private static Task WaitAsync(WebhookReceiver receiver, string status, int node) => Waiting.UntilAsync(
        () => receiver.Heard.Any(alert => IsDown(alert, node) && alert.Status == status),
        Patience, () => $"n{node + 1} is not told as {status}; heard: {string.Join('\n', receiver.Heard)}");
}
