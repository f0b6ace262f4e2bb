using ShardStore.Client;
using ShardStore.Tests.Nodes;

namespace ShardStore.Extensions.Tests.Support;

/// <summary>Three real nodes and a client of them, for all tests that need a cluster.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    internal static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    internal LiveCluster Nodes { get; private set; } = null!;

    internal ShardStoreClient Client { get; private set; } = null!;

    /// <summary>As one setting has them.</summary>
    internal string Endpoints => string.Join(',', Nodes.Endpoints);

    public async Task InitializeAsync()
    {
        Nodes = await LiveCluster.StartAsync();
        Client = ShardStoreClient.Create(new ClientOptions { Endpoints = Nodes.Endpoints });
    }

    public async Task DisposeAsync()
    {
        if (Client != null)
            await Client.DisposeAsync();
        if (Nodes != null)
            await Nodes.DisposeAsync();
    }
}
