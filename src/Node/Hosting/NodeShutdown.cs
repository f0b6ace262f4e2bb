using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Hosting;

/// <summary>Stops the parts of a node, each before the parts that it uses.</summary>
internal static class NodeShutdown
{
    /// <summary>Turns unready, transfers the node's leaderships, answers its clients and closes all files.</summary>
    public static async Task RunAsync(NodeRuntime node)
    {
        var isKilled = node.Environment.Killed.IsCancellationRequested;
        node.Departure.BeginStop();
        if (isKilled)
            await DisconnectAsync(node);
        else if (node.HasStarted)
            await FinishServingAsync(node);
        if (node.HasStarted)
            await node.Core.Meta.Consensus.DisposeAsync();
        await node.Tasks.CancelAsync();
        foreach (var background in node.Core.Hosts.All.Select(host => host.Background).OfType<PoolBackground>())
            await background.DisposeAsync();
        if (node.Integrations is not null)
            await node.Integrations.DisposeAsync();
        if (node.Admin is not null)
            await node.Admin.DisposeAsync();
        await node.Resp.DisposeAsync();
        await node.Tasks.Controller;
        node.Core.Balancing!.Stop();
        node.Models.Dispose();
        await node.Transport.DisposeAsync();
        await node.Tasks.PeerListener;
        if (node.Tls is not null)
            await node.Tls.DisposeAsync();
        node.Loops.Dispose();
        node.Committer.Dispose();
        if (node.HasStarted && !node.HasFailed && !isKilled && node.RejoinOptions is null)
            FinalCheckpoints.Begin(node.Core.Hosts.Groups, node.Log);
        CloseStores(node);
        node.Log.Dispose();
        node.Space.Dispose();
        if (!node.HasStarted)
            node.Directory.GiveBack();
        else if (node.RejoinOptions is not null)
            node.Directory.Erase();
        else if (!isKilled)
            node.Removal.DeleteData();
        node.Directory.Dispose();
        node.Tasks.Dispose();
    }

    /// <summary>The metadata and the peers are still needed to forward the last requests. Requests that other nodes
    /// have forwarded here need no such care, because those nodes repeat them with the same ticket.</summary>
    private static async Task FinishServingAsync(NodeRuntime node)
    {
        node.Removal.Record();
        await LastHandover.RunAsync(node.Loops, node.Clock, node.Logger);
        await node.Tasks.StopAcceptingAsync();
        await node.Resp.StopAsync();
        await node.Resp.State.Options.Relay!.StopAsync();
        await node.Removal.AskMembersAsync();
        node.Removal.Record();
    }

    /// <summary>Clients come first, because they would otherwise receive errors about the lost peers.</summary>
    private static async Task DisconnectAsync(NodeRuntime node)
    {
        await node.Tasks.StopAcceptingAsync();
        await node.Resp.AbortAsync();
        await Task.WhenAll(node.Transport.DisposeAsync().AsTask(), node.Admin?.AbortAsync() ?? Task.CompletedTask);
    }

    private static void CloseStores(NodeRuntime node)
    {
        foreach (var group in node.Core.Hosts.Groups)
        {
            group.Stop();
            group.Applier.WaitForBackground();
            group.Machine.Store.Dispose();
        }
        node.Core.Opener.CloseUnused();
        node.Core.Roles.Follower.CloseStores();
    }
}
