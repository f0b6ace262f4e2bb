using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Hosting;

/// <summary>Refuses a node that is asked for what its cluster is not: it would go on as before, and nobody would know.
/// </summary>
internal static class SettingsInForce
{
    /// <summary>Who does not answer in that time is not running, as far as this is concerned.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1.5);

    /// <summary>Before the node enters a cluster.</summary>
    /// <exception cref="UsageException">Names both values.</exception>
    public static async Task CheckAsync(NodeOptions options, CancellationToken stop)
    {
        if (options.Enter is { } member && options.Demands != new SettingDemands()
            && await AskAnyAsync(member, stop) is { ShardCount: > 0 } cluster)
        {
            CheckShards(options.Demands, cluster.InitialShardCount);
            CheckElection(options.Demands, cluster);
            CheckControlPlane(options.Demands, cluster.ControlPlane);
        }
    }

    /// <summary>Against what the node's own disk knows, then against members that run. Where all are stopped, they may
    /// come back with another election time.</summary>
    /// <exception cref="UsageException">Names both values.</exception>
    public static async Task CheckAsync(NodeOptions options, MetaState known, CancellationToken stop)
    {
        if (known.Cluster is not { } cluster || known.Shards.IsEmpty)
            return;
        CheckShards(options.Demands, known.FoundingShards);
        CheckReplicas(options.Demands, known);
        if (options.Demands.ElectionMs is null)
            return;
        var others = known.Nodes.Values.Where(node => node.Name != options.Id && !node.IsAbsent)
            .Select(node => AskAsync(node.AdminOfNode(), stop)).ToArray();
        foreach (var answer in await Task.WhenAll(others))
        {
            if (answer is not null && answer.ClusterId == cluster.ClusterId)
                CheckElection(options.Demands, answer);
        }
    }

    /// <summary>Against what the node's directory says.</summary>
    /// <exception cref="UsageException">Names both values.</exception>
    public static void Check(NodeOptions options, ControlPlaneKind known) =>
        CheckControlPlane(options.Demands, Word(known));

    private static void CheckShards(SettingDemands demands, int count)
    {
        if (demands.Shards is { } asked && asked != count)
        {
            throw new UsageException($"--shards {asked}: the cluster was bootstrapped with {count} shards; omit "
                + $"--shards or set it to {count}, and use `ctl split` or `ctl merge` to change the number");
        }
    }

    private static void CheckControlPlane(SettingDemands demands, string inForce)
    {
        if (demands.ControlPlane is { } asked && Word(asked) != inForce)
        {
            throw new UsageException($"--control-plane {Word(asked)}: the cluster was bootstrapped with {inForce}, "
                + $"which cannot be changed; omit --control-plane, or set it to {inForce}");
        }
    }

    private static string Word(ControlPlaneKind kind) => kind.ToString().ToLowerInvariant();

    /// <summary>The value that the cluster was created with stays valid after the count has changed, so that nodes
    /// restart with their settings. Shards were created with at most as many replicas as there were nodes.</summary>
    private static void CheckReplicas(SettingDemands demands, MetaState known)
    {
        var created = known.FoundingReplicas;
        if (demands.Replicas is { } asked && asked != known.ReplicaCount && asked != created
            && !(asked > created && created >= known.Cluster!.FoundingNodes))
        {
            throw new UsageException($"--replicas {asked}: the cluster's replica count is {known.ReplicaCount}; leave "
                + $"--replicas out, and run `ctl replicas {asked}` to change the count");
        }
    }

    private static void CheckElection(SettingDemands demands, ClusterView cluster)
    {
        if (demands.ElectionMs is { } asked && cluster.ElectionMs > 0 && asked != cluster.ElectionMs)
        {
            throw new UsageException($"--election-ms {asked}: {cluster.Node} runs with {cluster.ElectionMs}, and all "
                + $"nodes of a cluster need the same value; use {cluster.ElectionMs}, or stop all nodes to change it");
        }
    }

    private static async Task<ClusterView?> AskAnyAsync(HostPort enter, CancellationToken stop)
    {
        foreach (var member in await Seeds.FindAsync([enter], stop))
        {
            if (await AskAsync(member, stop) is { } cluster)
                return cluster;
        }
        return null;
    }

    private static async Task<ClusterView?> AskAsync(HostPort member, CancellationToken stop)
    {
        using var client = new AdminClient(new Uri($"http://{member}"));
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(s_patience);
        try
        {
            return await client.GetAsync("cluster", AdminJson.Default.ClusterView, limit.Token);
        }
        catch (Exception e) when (e is AdminProblemException or OperationCanceledException
            && !stop.IsCancellationRequested)
        {
            return null;
        }
    }
}
