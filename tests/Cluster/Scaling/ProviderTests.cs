using System.Text.Json;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Scaling;

[Trait("Category", Categories.Processes)]
public sealed class ProviderTests
{
    [LongFact]
    public async Task A_command_that_fails_or_hangs_raises_an_alert_and_is_retried()
    {
        var folder = Directory.CreateTempSubdirectory("shardstore-test-");
        var command = $"cd {folder}; cat >>calls; case $(wc -l <calls) in 1) exit 7;; *) sleep 600;; esac";
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape
        {
            Nodes = 1,
            Replicas = 1,
            More = ["--scaling-command", command, "--forecast-step-seconds", "5"],
        });
        using var api = new AdminApi(cluster.AdminPorts);
        await api.SetPolicyAsync("""
            { "format": 1, "scaling": { "mode": "automatic", "minNodes": 2, "maxNodes": 2,
              "providerTimeoutSeconds": 3 } }
            """);

        foreach (var text in new[] { "exited with code 7", "did not finish within 3 s" })
        {
            await Waiting.UntilAsync(
                async () => (await api.AlertsAsync())
                    .Any(each => each.Kind == "scalingFailed" && each.Text.Contains(text)),
                LiveCluster.ReadyTimeout, () => text);
        }

        await Waiting.UntilAsync(
            async () => (await Ctl.RunAsync(cluster.AdminPorts[0], "scale")).Contains("the next attempt is in"),
            LiveCluster.ReadyTimeout, () => "ctl scale does not show the next attempt");
        var calls = File.ReadLines($"{folder}/calls")
            .Select(line => JsonSerializer.Deserialize(line, ScaleJson.Default.ScaleRequest)!);
        Assert.Equal(["scaleOut 2", "scaleIn 1"], calls.Take(2).Select(call => $"{call.Action} {call.Nodes}"));
        await Ctl.RunAsync(cluster.AdminPorts[0], "scale", "--mode", "recommend");
        await AwaitAsync(api, view => view is { Problem: null, Operation: null, DesiredNodes: 2 });
        folder.Delete(recursive: true);
    }

    [LongFact]
    public async Task Dev_starts_a_process_keeps_it_across_a_restart_and_stops_it_again()
    {
        var (folder, ports) = (LiveCluster.NewFolder(onDisk: false), new DevPorts(2));
        using var api = new AdminApi([ports.Admin]);
        foreach (var nodes in new[] { 2, 1 })
        {
            await using var dev = NodeProcess.Start(
                "dev", "--processes", "--nodes", "1", "--shards", "4", "--dir", folder, "--port", $"{ports.Client}",
                "--admin-port", $"{ports.Admin}", "--memory-mb", "64", "--forecast-step-seconds", "5");
            try
            {
                await AwaitAsync(api, _ => dev.Output.Contains("Ctrl-C"));
                await api.SetPolicyAsync($$"""
                    { "format": 1, "triggers": { "horizonMinutes": 0.1 },
                      "scaling": { "mode": "automatic", "minNodes": {{nodes}}, "maxNodes": {{nodes}} } }
                    """);
                await AwaitAsync(api, view => view.Nodes == nodes && view.Operation is null);
                Assert.All(await api.NodesAsync(), node => Assert.NotEqual(0, node.ReplicasHeld));
                Assert.Equal(nodes == 2, Directory.Exists($"{folder}/added/n2"));
            }
            finally
            {
                Assert.Equal(0, await dev.StopAsync());
            }
        }
        Directory.Delete(folder, recursive: true);
    }

    private static async Task AwaitAsync(AdminApi api, Func<ScalingView, bool> holds)
    {
        ScalingView? view = null;
        await Waiting.UntilAsync(
            async () => (view = await api.ScalingAsync()) is not null && holds(view), LiveCluster.ReadyTimeout,
            () => $"{view}");
    }
}
