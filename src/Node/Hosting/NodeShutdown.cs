using ShardStore.Node.Replication;

namespace ShardStore.Node.Hosting;

/// <summary>Stops the parts of a node, each before the parts that it uses.</summary>
internal static class NodeShutdown
{
    /// <summary>Transfers the node's leaderships, answers the requests in progress and closes all files.</summary>
    public static async Task RunAsync(NodeRuntime node)
    {
        var isKilled = node.Environment.Killed.IsCancellationRequested;
        if (isKilled)
            await DisconnectAsync(node);
        else if (node.HasStarted)
            await LastHandover.RunAsync(node.Loops, node.Clock, node.Logger);
        if (node.HasStarted)
            await node.Core.Meta.Consensus.DisposeAsync();
        await node.Tasks.CancelAsync();
        await node.Backup.DisposeAsync();
        if (node.Surroundings is not null)
            await node.Surroundings.DisposeAsync();
        if (node.Admin is not null)
            await node.Admin.DisposeAsync();
        await node.Resp.DisposeAsync();
        await node.Tasks.Controller;
        node.Models.Dispose();
        await node.Transport.DisposeAsync();
        await node.Tasks.PeerListener;
        if (node.Tls is not null)
            await node.Tls.DisposeAsync();
        node.Loops.Dispose();
        node.Committer.Dispose();
        if (node.HasStarted && !node.HasFailed && !isKilled)
            FinalCheckpoints.Begin(node.Core.Hosts.Groups, node.Log);
        CloseStores(node);
        node.Log.Dispose();
        node.Space.Dispose();
        if (!node.HasStarted)
            node.Directory.GiveBack();
        node.Directory.Dispose();
        node.Tasks.Dispose();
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
    }
}
