using Microsoft.Extensions.Logging;
using ShardStore.Node;
using ShardStore.Node.Hosting;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Network.Tls;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage.Files;

namespace ShardStore.Cli.Dev;

/// <summary>`dev`: a whole cluster on this machine, in this process or one process a node.</summary>
public sealed class DevCluster(DevOptions options)
{
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(60);

    public async Task<int> RunAsync(CancellationToken stop)
    {
        var directory = options.Dir ?? Directory.CreateTempSubdirectory("shardstore-dev-").FullName;
        var nodes = LocalCluster.OptionsOf(options, directory);
        LogIn(nodes[0]);
        try
        {
            return options.Processes
                ? await RunProcessesAsync(nodes, directory, stop)
                : await RunHereAsync(nodes, stop);
        }
        finally
        {
            if (options.Dir is null)
                DiskFileSystem.Instance.DeleteDirectory(directory);
        }
    }

    private async Task<int> RunProcessesAsync(List<NodeOptions> nodes, string directory, CancellationToken stop)
    {
        await using var processes = new DevProcesses(options, directory);
        try
        {
            await processes.StartAsync(nodes, stop);
            await AnnounceAsync(nodes);
            await processes.WatchAsync().WaitAsync(stop);
            return stop.IsCancellationRequested ? 0 : 1;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return 0;
        }
    }

    private async Task<int> RunHereAsync(List<NodeOptions> nodes, CancellationToken stop)
    {
        var level = new LogLevelSwitch(options.LogLevel ?? LogLevel.Warning);
        using var loggers = Hosts.Logs(level);
        var environment = new NodeEnvironment
        {
            Loggers = loggers,
            LogLevel = level,
            OnFatal = Hosts.Exit,
            Shared = new SharedProcess(new ProcessReadings()),
        };
        await using var cluster = await LocalCluster.StartAsync(nodes, environment);
        if (await cluster.IsFormedAsync(ReadyTimeout, stop))
        {
            await AnnounceAsync(nodes);
            await Hosts.WaitAsync(stop);
        }
        else if (!stop.IsCancellationRequested)
        {
            throw new IOException($"the cluster did not form within {ReadyTimeout.TotalSeconds:0} s");
        }
        return 0;
    }

    private async Task AnnounceAsync(IReadOnlyList<NodeOptions> nodes)
    {
        new DevWelcome(nodes).Write(Console.Out, await AskAsync(nodes[0]));
        Console.WriteLine("Ctrl-C stops the cluster" + (options.Dir is null ? " and deletes its data." : "."));
    }

    /// <summary>What was there before may have another number of shards than a new cluster would; and another password,
    /// which is told.</summary>
    private static async Task<ClusterView?> AskAsync(NodeOptions node)
    {
        using var client = new AdminClient(LocalCluster.AdminOf(node));
        try
        {
            return await client.GetAsync("cluster", AdminJson.Default.ClusterView, CancellationToken.None);
        }
        catch (AdminProblemException refused)
        {
            await Console.Error.WriteLineAsync("shardstore: " + refused.Message);
            return null;
        }
    }

    /// <summary>This process asks the nodes, too.</summary>
    private void LogIn(NodeOptions node)
    {
        if (node.Tls.CaFile is { } authority)
            AdminTrust.AuthorityFile = authority;
        if (options.PasswordFile is { } password)
            (AdminLogin.User, AdminLogin.PasswordFile) = (null, password);
    }
}
