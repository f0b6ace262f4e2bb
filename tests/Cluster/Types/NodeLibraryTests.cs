using ShardStore.Cluster.Tests.Clients;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Types;

public sealed class NodeLibraryTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(120);

    [LongToolFact(NodePackages.Node, NodePackages.Npm)]
    public async Task BullMQ_and_a_rate_limiter_lose_nothing_when_their_leader_is_killed()
    {
        await NodePackages.InstallAsync();
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape { Shards = 1 });
        var script = Path.Combine(Path.GetDirectoryName(NodePackages.Script)!, "libraries.mjs");
        await using var app = ToolProcess.Start(NodePackages.Node, [script, .. cluster.Ports.Select(at => $"{at}")]);
        await app.WaitForLineAsync("ready", s_patience);

        using var first = await cluster.ConnectAsync();
        var redirect = first.Call("get any");
        await cluster.KillAsync(redirect == "nil" ? 0 : Array.IndexOf(cluster.Endpoints, redirect.Split(' ')[^1]));
        app.WriteLine("killed");

        Assert.Contains("acknowledged jobs ran", (await app.WaitAsync(s_patience)).Checked());
    }
}
