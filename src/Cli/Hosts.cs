using Microsoft.Extensions.Logging;
using ShardStore.Cli.Dev;
using ShardStore.Cli.Tools.Demo;
using ShardStore.Cli.Tools.Demo.Scaling;
using ShardStore.Node;
using ShardStore.Node.Hosting;
using ShardStore.Node.Interfaces.Integrations;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Storage;

namespace ShardStore.Cli;

/// <summary>What the verbs of the command line start.</summary>
public sealed class Hosts : IHosts
{
    public async Task<int> RunNodeAsync(NodeOptions options, CancellationToken stop)
    {
        var level = new LogLevelSwitch(options.LogLevel ?? LogLevel.Information);
        using var loggers = Logs(level);
        return await RunNodeAsync(options, new() { Loggers = loggers, LogLevel = level, OnFatal = Exit }, stop);
    }

    /// <summary>Runs a node until it is stopped, and restarts it whenever it asks for that.</summary>
    internal static async Task<int> RunNodeAsync(
        NodeOptions options, NodeEnvironment environment, CancellationToken stop)
    {
        var unit = new SystemdUnit(Environment.GetEnvironmentVariable("NOTIFY_SOCKET"));
        try
        {
            unit.TellStatus($"opens {options.Dir}");
            while (!stop.IsCancellationRequested)
            {
                using var life = CancellationTokenSource.CreateLinkedTokenSource(stop);
                await using var node = await NodeRuntime.StartAsync(
                    options, environment with { Restart = () => _ = life.CancelAsync() }, stop);
                await unit.FollowAsync(node.IsReady, $"serves clients on {options.Listen}", life.Token);
                if (stop.IsCancellationRequested)
                    unit.ReportStopping();
                options = node.RejoinOptions ?? options;
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Stopped while it waited to be let in: nothing has begun that would have to end.
            return 0;
        }
        catch (Exception failure) when (NodeFailure.IsOfTheWorld(failure))
        {
            throw NodeFailure.Explained(failure, options);
        }
        return 0;
    }

    public Task<int> RunDevAsync(DevOptions options, CancellationToken stop) => new DevCluster(options).RunAsync(stop);

    public Task<int> RunDemoAsync(DemoOptions options, TextWriter output, CancellationToken stop)
    {
        var isTerminal = output == Console.Out && !Console.IsOutputRedirected;
        return options.Scaling
            ? new ScalingDemo(options, output, isTerminal).RunAsync(stop)
            : new DemoHost(options, output, isTerminal).RunAsync(stop);
    }

    /// <summary>Reports why a node cannot continue, and exits the process.</summary>
    internal static void Exit(string reason, Exception failure)
    {
        // The logger writes in the background, so the process would be gone before the line appears.
        Console.Error.WriteLine("shardstore: " + reason.ReplaceLineEndings(" "));
        Environment.Exit(ExitCode.Failed);
    }

    /// <summary>Warnings and worse go to stderr, where whoever looks for trouble looks.</summary>
    internal static ILoggerFactory Logs(LogLevelSwitch level) => Logs(level, logging =>
    {
        logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Warning);
        logging.AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.UseUtcTimestamp = true;
            console.TimestampFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z' ";
        });
    });

    internal static ILoggerFactory Logs(LogLevelSwitch level, Action<ILoggingBuilder> addOutput) =>
        // Functions, because they are asked for each message and so follow the switch.
        LoggerFactory.Create(logging => addOutput(logging.SetMinimumLevel(LogLevel.Debug)
            .AddFilter(logged => logged >= level.Level)
            // No log level turns off the audit log.
            .AddFilter(AuditLog.Category, LogLevel.Information)
            .AddFilter("Microsoft", logged => logged >= LogLevel.Warning && logged >= level.Level)));

    internal static async Task WaitAsync(CancellationToken stop)
    {
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = stop.Register(stopped.SetResult);
        await stopped.Task;
    }
}
