using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using ShardStore.Cli.Settings;
using ShardStore.Node;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Server;

namespace ShardStore.Cli.Dev;

/// <summary>One process a node: what is measured and killed is then real. A node that dies is said and left dead, as
/// a machine would be; starting it again is up to whoever killed it.</summary>
internal sealed class DevProcesses(DevOptions options, string directory) : IAsyncDisposable
{
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(20);

    private readonly List<(NodeOptions Node, Process Process)> _initial = [];
    private AddedProcesses? _added;
    private ProviderServer? _provider;

    /// <summary>Turns tiered compilation off, which would make a node twice as expensive in its first minute as later,
    /// and hides what added nodes report when they are removed.</summary>
    public bool IsDemo { get; init; }

    /// <summary>Returns when the initial nodes are ready.</summary>
    public async Task StartAsync(IReadOnlyList<NodeOptions> nodes, CancellationToken stop)
    {
        _added = new AddedProcesses(options, directory, Launch);
        _provider = await ProviderServer.StartAsync(_added.ScaleAsync);
        _added.Resume();
        foreach (var node in nodes)
            _initial.Add((node, Launch(node)));
        await WaitReadyAsync(stop);
    }

    /// <summary>Reports each initial node that exits, and completes after the last one.</summary>
    public Task WatchAsync() => Task.WhenAll(_initial.Select(each => SayEndAsync(each.Node, each.Process)));

    public async ValueTask DisposeAsync()
    {
        if (_provider is not null)
            await _provider.DisposeAsync();
        await EndAsync([.. _initial.Select(each => each.Process), .. _added?.Running ?? []]);
    }

    private Process Launch(NodeOptions node)
    {
        var arguments = ArgumentsOf(node with { Scaling = _provider!.Options });
        var start = new ProcessStartInfo(ThisProgram.Command[0], [.. ThisProgram.Command.Skip(1), .. arguments]);
        if (IsDemo)
            start.Environment["DOTNET_TieredCompilation"] = "0";
        start.RedirectStandardError = IsDemo && node.Enter is not null;
        var process = Process.Start(start) ?? throw new IOException($"could not start the process of node {node.Id}");
        if (start.RedirectStandardError)
            process.BeginErrorReadLine();
        return process;
    }

    /// <summary>The command line that starts a node as it is here.</summary>
    private static IReadOnlyList<string> ArgumentsOf(NodeOptions node) =>
    [
        "node", "--id", node.Id, "--dir", node.Dir, "--listen", node.Listen.ToString(),
        "--peer-listen", node.PeerListen.ToString(), "--admin-listen", node.AdminListen.ToString(),
        node.Enter is null ? "--join" : "--join-existing", node.Enter?.ToString() ?? string.Join(',', node.Join),
        "--scaling-url", $"{node.Scaling.Url}", "--scaling-token-file", node.Scaling.TokenFile!,
        .. node.Shards is { } shards ? ["--shards", Text(shards)] : Array.Empty<string>(),
        .. Agreed(NodeSettings.Replicas, node.Replicas, node.Demands.Replicas),
        .. Agreed(NodeSettings.ElectionMs, node.ElectionMs, node.Demands.ElectionMs),
        .. node.Demands.ControlPlane is { } asked
            ? ["--control-plane", asked.ToString().ToLowerInvariant()] : Array.Empty<string>(),
        "--capacity-cores", node.CapacityCores.ToString(CultureInfo.InvariantCulture),
        "--event-loops", Text(node.Loops), "--memory-mb", Text(node.MemoryMb),
        "--forecast-step-seconds", Text(node.ForecastStepSeconds),
        "--forecast-season-steps", Text(node.ForecastSeasonSteps),
        "--balancer", node.Balancer.ToString().ToLowerInvariant(),
        "--heartbeat-ms", Text(node.HeartbeatMs), "--checkpoint-mb", Text(node.CheckpointMb),
        .. node.Access.PasswordFile is { } password ? ["--password-file", password] : Array.Empty<string>(),
        .. node.LogLevel is { } level ? ["--log-level", LogLevelSwitch.NameOf(level)] : Array.Empty<string>(),
        .. node.Parameters.SelectMany(pair => new[] { "--" + pair.Key, pair.Value }),
        .. node.StandaloneListen is { } standalone
            ? [node.Tls.IsUsed ? "--standalone-tls-listen" : "--standalone-listen", $"{standalone}"]
            : Array.Empty<string>(),
        .. node.Tls.IsUsed ? SecurityOf(node.Tls) : [],
    ];

    private static IEnumerable<string> SecurityOf(TlsOptions tls) =>
    [
        "--tls-listen", $"{tls.Listen}", "--tls-cert-file", tls.CertFile!, "--tls-key-file", tls.KeyFile!,
        "--tls-ca-file", tls.CaFile!, "--tls-auth-clients", Word(tls.AuthClients), "--tls-peers", Word(tls.Peers),
        .. tls.Admin ? ["--tls-admin"] : Array.Empty<string>(),
    ];

    private static string Word(TlsDemand demand) => demand.ToString().ToLowerInvariant();

    /// <summary>Nothing for a default that nobody asked for: a cluster that exists may have another value.</summary>
    private static IEnumerable<string> Agreed(Setting<int> setting, int value, int? demanded) =>
        demanded is null && value == setting.Default?.Value ? [] : ["--" + setting.Name, Text(value)];

    private async Task WaitReadyAsync(CancellationToken stop)
    {
        var waited = Stopwatch.StartNew();
        foreach (var (node, _) in _initial)
        {
            using var client = new AdminClient(LocalCluster.AdminOf(node));
            while (!await IsReadyAsync(client, stop))
            {
                if (_initial.Exists(each => each.Process.HasExited))
                    throw new IOException("a node exited before the cluster was ready; see its output above");
                if (waited.Elapsed > ReadyTimeout)
                    throw new IOException($"node {node.Id} was not ready within {ReadyTimeout.TotalSeconds:0} s");
                await Task.Delay(100, stop);
            }
        }
    }

    private static async Task<bool> IsReadyAsync(AdminClient client, CancellationToken stop)
    {
        try
        {
            return (await client.ProbeAsync("/readyz", stop)).IsWell;
        }
        catch (AdminProblemException)
        {
            return false;
        }
    }

    private static async Task SayEndAsync(NodeOptions node, Process process)
    {
        await process.WaitForExitAsync();
        await Console.Error.WriteLineAsync(
            $"node {node.Id} (process {process.Id}) exited with code {process.ExitCode}");
    }

    public static async Task EndAsync(List<Process> running)
    {
        foreach (var process in running)
            process.Signal(PosixSignal.SIGTERM);
        using var deadline = new CancellationTokenSource(StopTimeout);
        foreach (var process in running)
        {
            try
            {
                await process.WaitForExitAsync(deadline.Token);
            }
            catch (OperationCanceledException)
            {
                process.Kill(entireProcessTree: true);
                await process.WaitForExitAsync(CancellationToken.None);
            }
            process.Dispose();
        }
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
