using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive.Objects;
using ShardStore.Node.Control.Consensus;
using ShardStore.Node.Control.Recovery;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Control.Standby;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Integrations;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Network.Tls;
using ShardStore.Storage;
using ShardStore.Storage.Identity;

namespace ShardStore.Node.Hosting;

/// <summary>The steps of a node's startup that can fail because of its settings, its disk or its ports.</summary>
internal static class NodeStartup
{
    /// <summary>Recovers the node and binds its ports, but does not let it take part in its cluster yet. If a port is
    /// in use, a new data directory can therefore still be released.</summary>
    public static async Task<NodeRuntime> PrepareAsync(
        NodeOptions options, NodeEnvironment environment, CancellationToken stop)
    {
        FasterStoreEngine.CheckLibrary();
        OrderElections.CheckLibrary();
        // The admin ports of other nodes are queried before this node is assembled.
        if (options.Tls.CaFile is { } authorities)
            AdminTrust.AuthorityFile = authorities;
        if (options.Access.PasswordFile is { } password)
            AdminLogin.PasswordFile = password;
        if (options.Scaling is { ZoneOfNode: { } machine, Kubernetes: { } kubernetes })
        {
            var (zone, region) = await new KubernetesApi(kubernetes).LocationOfAsync(machine, stop);
            options = options with { Zone = zone, Region = region ?? options.Region };
        }
        await SettingsInForce.CheckAsync(options, stop);
        var node = await OpenAsync(options, environment, stop);
        try
        {
            SettingsInForce.Check(options, node.Identity.ControlPlane);
            await SettingsInForce.CheckAsync(options, node.Core.Meta.State, stop);
            await DirectoryMigration.RunAsync(node, node.NewTransportOptions(), stop);
            node.Opening.Start();
            PortBinding.Bind("peer-listen", options.PeerListen, node.Transport.Listen);
            node.Resp.Listen();
            var source = node.AdminSource = new NodeAdminSource(node);
            node.Admin = await PortBinding.BindAsync(
                "admin-listen", options.AdminListen,
                () => AdminServer.StartAsync(source, node.Logger, options.Tls.Admin ? node.Tls : null, stop));
            node.Integrations = new NodeIntegrations(options, node.Admin, node.Logger);
            await node.Opening.WaitAsync(environment.OpenWait);
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    private static async Task<NodeRuntime> OpenAsync(
        NodeOptions options, NodeEnvironment environment, CancellationToken stop)
    {
        var directory = NodeDirectory.Open(options.Dir);
        TlsStore? tls = null;
        try
        {
            DirectoryLevel.RequireSupported(directory.Identity?.FinalizedLevel ?? 0, options.Dir);
            var logger = environment.Loggers.CreateLogger($"shardstore.{options.Id}");
            var removed = new RemovedDirectory(options, directory);
            removed.Finish();
            var encryption = new NodeEncryption(options, directory, logger);
            await encryption.UnlockAsync(stop);
            FileSystemCheck.Run(options.Dir, logger);
            if (options.Scaling.Rejoins && directory.Identity is { } former
                && await ClusterEntry.WasRemovedAsync(options, former, logger, stop))
            {
                ControllerLog.Rejoining(logger, options.Dir);
                directory.Erase();
            }
            removed.RequireData();
            if (directory.Identity is null && options.Enter is null && PartOptions.SourceOf(options) is { } source)
                await CheckStandbyAsync(source, stop);
            var identity = await ClusterMembership.OfAsync(options, directory.Identity, logger, stop);
            var files = options.Tls with { Names = [options.Id, options.PeerAnnounce.Host] };
            tls = TlsStore.Open(files, logger);
            directory.Bind(new NodeIdentity(identity.ClusterId, options.Id, (ulong)identity.Number)
            {
                FinalizedLevel = CommandLevel.Previous,
            });
            encryption.Apply(stop);
            if (identity.Secret is { } secret)
                PeerCredentials.Write(options.Dir, secret, encryption.Key);
            LostNodeFence.CheckDirectory(options.Dir, directory.Identity!.DiskId);
            if (RecoveryOrder.Read(options.Dir) is { } order)
            {
                ControllerLog.Recovering(logger, order.Shards.Length);
                var parts = new PartOptions(options, identity, directory.Identity!.DiskId, encryption.Key);
                await RecoverAsync(order, parts, identity);
                RecoveryOrder.Delete(options.Dir);
            }
            return new NodeRuntime(options, environment, encryption, identity, tls);
        }
        catch
        {
            // No node exists yet that would release the directory's lock.
            directory.Dispose();
            if (tls is not null)
                await tls.DisposeAsync();
            throw;
        }
    }

    /// <summary>Only a new node checks this, because a standby must be able to start without its repository.</summary>
    private static async Task CheckStandbyAsync(BackupSettings source, CancellationToken stop)
    {
        try
        {
            await RoleRequests.CheckSourceAsync(source, stop);
        }
        catch (RepositoryException failure)
        {
            throw new UsageException(
                $"--standby-of{(source.KeyFile is null ? "" : " with --standby-key-file")}: {failure.Message}");
        }
    }

    private static async Task RecoverAsync(RecoveryOrder order, PartOptions parts, ClusterMembership identity)
    {
        using var log = parts.OpenLog();
        var nowMs = SystemClock.Instance.WallMs;
        var recovery = new ForcedRecovery(log, parts.OpenStores(NullLogger.Instance), nowMs);
        recovery.RecoverShards(order);
        if (order.Metadata is { } command && recovery.RecoverMetadata(command, identity.ControlPlane) is { } position)
            await new OrderReset(position).RunAsync(parts.Order.Directory, identity.Number, nowMs);
    }
}
