using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.BadInput;

/// <summary>A node that all tests of bad input share, and that must serve on after each.</summary>
public sealed class OneNode : IAsyncLifetime
{
    internal LiveCluster Cluster { get; private set; } = null!;
    internal int Port => Cluster.Ports[0];

    public async ValueTask InitializeAsync() =>
        Cluster = await LiveCluster.StartAsync(new ClusterShape { Nodes = 1, Replicas = 1, Shards = 4 });

    public ValueTask DisposeAsync() => Cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Another client is served as if nothing had been.</summary>
    internal async Task AssertServesAsync()
    {
        using var client = await Cluster.ConnectAsync();
        Assert.Equal("+OK", client.Call("SET served yes"));
        Assert.Equal("\"yes\"", client.Call("GET served"));
    }
}

[CollectionDefinition(Name)]
public sealed class OneNodeCollection : ICollectionFixture<OneNode>
{
    public const string Name = "bad input to one node";
}
