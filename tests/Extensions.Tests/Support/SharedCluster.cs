using ShardStore.Client;
using ShardStore.Tests.Nodes;

namespace ShardStore.Extensions.Tests.Support;

/// <summary>Three real nodes and a client of them, for all tests that need a cluster.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    internal static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    /// <summary>The default number of attempts is used up after about four seconds without a leader.</summary>
    private const int AttemptsMax = 100;

    internal LiveCluster Nodes { get; private set; } = null!;

    internal ShardStoreClient Client { get; private set; } = null!;

    /// <summary>As one setting has them.</summary>
    internal string Endpoints => string.Join(',', Nodes.Endpoints);

    /// <summary>For a client that waits for a slow election.</summary>
    internal ClientOptions Options => new()
    {
        Endpoints = Nodes.Endpoints,
        Deadline = Deadline,
        ConnectTimeout = Deadline,
        AttemptsMax = AttemptsMax,
    };

    /// <summary>Gives an application's client the same <see cref="Options"/>.</summary>
    internal void Configure(ShardStoreOptions options)
    {
        options.Endpoints = [Endpoints];
        options.Deadline = options.ConnectTimeout = Deadline;
        options.AttemptsMax = AttemptsMax;
    }

    public async ValueTask InitializeAsync()
    {
        Nodes = await LiveCluster.StartAsync();
        Client = ShardStoreClient.Create(Options);
    }

    public async ValueTask DisposeAsync()
    {
        if (Client != null)
            await Client.DisposeAsync();
        if (Nodes != null)
            await Nodes.DisposeAsync();
    }
}
