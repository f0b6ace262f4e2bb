using ShardStore.Client;
using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Changes;

/// <summary>Gives each test an empty cluster without change streams.</summary>
public abstract class ChangeScene(StandaloneNodes nodes) : IAsyncLifetime
{
    private protected static readonly TimeSpan Patience = LiveCluster.ReadyTimeout;

    private protected StandaloneNodes Nodes => nodes;
    private protected RespClient Plain { get; private set; } = null!;
    private protected ShardStoreClient Client { get; private set; } = null!;
    private protected string Folder { get; } = Directory.CreateTempSubdirectory("shardstore-test-").FullName;

    public async ValueTask InitializeAsync()
    {
        foreach (var stream in await nodes.Api.ChangeStreamsAsync())
            (await ChangesAsync("delete", stream.Name)).Checked();
        Plain = await nodes.ConnectToEmptyAsync();
        Client = await ShardStoreClient.ConnectAsync(new() { Endpoints = nodes.Cluster.Endpoints });
    }

    public async ValueTask DisposeAsync()
    {
        Plain.Dispose();
        await Client.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    private protected Task<ToolResult> ChangesAsync(params string[] words) =>
        Ctl.TryRunAsync(nodes.Cluster.AdminPorts[0], ["changes", .. words]);

    private protected async Task CreateAsync(params string[] words) =>
        (await ChangesAsync(["create", .. words])).Checked();

    /// <summary>Returns the only stream once it has all changes so far.</summary>
    private protected async Task<ChangeStreamView> RelayedAsync()
    {
        ChangeStreamView? stream = null;
        await Waiting.UntilAsync(
            async () => (stream = (await nodes.Api.ChangeStreamsAsync()).Single())
                is { BacklogBytes: 0, ConnectedSlots: 16_384 },
            Patience, () => $"{stream}");
        return (await nodes.Api.ChangeStreamsAsync()).Single();
    }

    /// <summary>Only the controller has these alerts.</summary>
    private protected Task AwaitAlertAsync(string kind, string text)
    {
        AlertView[] alerts = [];
        return Waiting.UntilAsync(
            async () =>
            {
                var controller = Array.Find(await nodes.Api.NodesAsync(), node => node.IsMetaLeader);
                using var api = new AdminApi([controller?.AdminPort ?? nodes.Cluster.AdminPorts[0]]);
                alerts = await api.AlertsAsync();
                return Array.Exists(alerts, alert => alert.Kind == kind && alert.Text.Contains(text));
            },
            Patience, () => $"no alert {kind} among: {string.Join("; ", alerts.Select(alert => alert.Text))}");
    }
}

[CollectionDefinition(nameof(ChangeCollection))]
public sealed class ChangeCollection : ICollectionFixture<StandaloneNodes>;
