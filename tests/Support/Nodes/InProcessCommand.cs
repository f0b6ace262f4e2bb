using Microsoft.Extensions.Logging;
using ShardStore.Cli;
using ShardStore.Cli.Dev;
using ShardStore.Cli.Tools.Demo;
using ShardStore.Node;
using ShardStore.Node.Hosting;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Tests.Nodes;

/// <summary>Runs a `shardstore` command line, such as `node` or `ctl`, inside the test process. A new process would
/// spend seconds of CPU on compiling the same code again.</summary>
internal sealed class InProcessCommand : IRunningCommand, IHosts
{
    private const int KilledCode = 128 + 9;

    /// <summary>These set the credentials of the whole process, and so would affect other tests.</summary>
    private static readonly string[] s_processOptions = ["--password-file", "--user", "--ca", "--tls-ca-file"];

    private readonly CapturedText _output = new();
    private readonly CapturedText _errors = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _killed = new();
    private readonly ExitWatch _exit;
    private readonly Task<int> _run;
    private int _abruptCode;

    private InProcessCommand(string[] arguments, Func<string, string?> environment)
    {
        if (arguments.Intersect(s_processOptions).FirstOrDefault() is { } option)
            throw new ArgumentException($"{option} applies to a whole process; use {nameof(NodeProcess)}");
        _run = Task.Run(() => ExecuteAsync(arguments, environment));
        _exit = new ExitWatch(
            $"shardstore {string.Join(' ', arguments)}", () => HasExited ? ExitCode : null, () => Errors + Output);
        _ = _run.ContinueWith(_ => _exit.RecordExit(), TaskScheduler.Default);
    }

    public string Output => _output.ToString();
    public string Errors => _errors.ToString();
    public bool HasExited => _run.IsCompleted;
    public int ExitCode => HasExited ? _run.Result : throw new InvalidOperationException("the command still runs");

    public static InProcessCommand Start(params IEnumerable<string> arguments) =>
        new([.. arguments], Environment.GetEnvironmentVariable);

    /// <summary>The command sees only the given environment variables.</summary>
    public static InProcessCommand StartWith(Dictionary<string, string> variables, params string[] arguments) =>
        new(arguments, variables.GetValueOrDefault);

    /// <summary>Runs a command that exits by itself.</summary>
    public static async Task<ToolResult> RunAsync(params IEnumerable<string> arguments)
    {
        await using var command = Start(arguments);
        await command.WaitForExitAsync(Waiting.EndTimeout);
        return new ToolResult(command.ExitCode, command.Output, command.Errors);
    }

    public void ExpectExit() => _exit.Expect();

    /// <summary>Only a node stops abruptly. Other commands are cancelled, and can still clean up.</summary>
    public async Task KillAsync()
    {
        _exit.Check();
        _exit.Expect();
        Abort(KilledCode);
        await WaitForExitAsync(Waiting.EndTimeout);
    }

    public async Task<int> StopAsync()
    {
        _exit.Check();
        _exit.Expect();
        await _stop.CancelAsync();
        await WaitForExitAsync(ShutdownDeadline.Limit);
        return ExitCode;
    }

    public async Task WaitForExitAsync(TimeSpan timeout)
    {
        _exit.Expect();
        await ((Task)_run).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!HasExited)
            throw new TimeoutException($"the command still runs after {timeout.TotalSeconds:0} s:\n{Errors}{Output}");
    }

    public async ValueTask DisposeAsync()
    {
        if (!HasExited)
            await KillAsync();
        _exit.Check();
    }

    async Task<int> IHosts.RunNodeAsync(NodeOptions options, CancellationToken stop)
    {
        var level = new LogLevelSwitch(options.LogLevel ?? LogLevel.Information);
        using var loggers = Hosts.Logs(level, logging => logging.AddProvider(new CapturedLog(_output, _errors)));
        var environment = new NodeEnvironment
        {
            Loggers = loggers,
            LogLevel = level,
            // The CPU that the tests and the other nodes use must not look like load on this node.
            Shared = new SharedProcess(new ProcessReadings(), ownWorkOnly: true),
            Killed = _killed.Token,
            OnFatal = (reason, _) =>
            {
                _errors.WriteLine("shardstore: " + reason.ReplaceLineEndings(" "));
                Abort(Cli.ExitCode.Failed);
            },
        };
        return await Hosts.RunNodeAsync(options, environment, stop);
    }

    Task<int> IHosts.RunDevAsync(DevOptions options, CancellationToken stop) =>
        throw new NotSupportedException($"dev writes to the console; use {nameof(NodeProcess)}");

    Task<int> IHosts.RunDemoAsync(DemoOptions options, TextWriter output, CancellationToken stop) =>
        throw new NotSupportedException($"demo writes to the console; use {nameof(NodeProcess)}");

    private void Abort(int exitCode)
    {
        Interlocked.CompareExchange(ref _abruptCode, exitCode, 0);
        _killed.Cancel();
        // A failing event loop calls this, and must not run the shutdown that waits for it.
        _ = _stop.CancelAsync();
    }

    private async Task<int> ExecuteAsync(string[] arguments, Func<string, string?> environment)
    {
        try
        {
            var root = CommandLine.Build(this, environment);
            var code = await CommandLine.RunAsync(arguments, root, _output, _errors, _stop.Token);
            return _abruptCode == 0 ? code : _abruptCode;
        }
        catch (Exception unhandled)
        {
            _errors.WriteLine($"Unhandled exception. {unhandled}");
            return ExitWatch.Aborted;
        }
    }
}
