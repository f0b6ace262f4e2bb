using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Deploy;

/// <summary>Runs the container of a Pod as a local process, with the command, the environment and the hook of its
/// specification. It gets a loopback address instead of a name, and folders instead of volumes.</summary>
/// <param name="container">The specification.</param>
/// <param name="ordinal">The Pod is named shardstore-ORDINAL.</param>
/// <param name="hostOf">The address of each Pod.</param>
/// <param name="mounts">The local path for each path in the container.</param>
internal sealed partial class LocalContainer(
    JsonNode container, int ordinal, Func<int, string> hostOf, Dictionary<string, string> mounts)
{
    public static readonly string Network =
        $"127.{129 + ((Environment.ProcessId >> 8) % 126)}.{Environment.ProcessId & 255}.";

    public NodeProcess? Process { get; private set; }

    public string Machine { get; init; } = "";

    /// <summary>The variables that the kubelet adds.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    public static HttpClient ClientFor(string caFile)
    {
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPemFile(caFile);
        return new(new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = trust } });
    }

    public void Start()
    {
        Directory.CreateDirectory(mounts["/tmp/"]);
        // The program's own command line follows as arguments, which the script does not use.
        Process = NodeProcess.StartUnder(["setsid", "env", .. CommandOf(container["command"]!)], ["node"]);
    }

    public ToolProcess StartHook() =>
        ToolProcess.Start("env", CommandOf(container["lifecycle"]!["preStop"]!["exec"]!["command"]!));

    public Task<ToolResult> CtlAsync(params string[] arguments) => ToolProcess.RunAsync(
        "env", [.. CommandOf(new JsonArray("dotnet", "/app/shardstore.dll", "ctl")), .. arguments]);

    /// <summary>Signals the whole process group, because nothing outlives a container. Returns the exit code.</summary>
    public async Task<int> EndAsync(string signal)
    {
        await using var process = Process!;
        Process = null;
        var isRunning = !process.HasExited;
        if (isRunning)
            process.ExpectExit();
        await ToolProcess.RunAsync("bash", "-c", $"kill {signal} -- -{process.Id}");
        if (isRunning)
            await process.WaitForExitAsync(Waiting.EndTimeout);
        return process.ExitCode;
    }

    /// <summary>The arguments for `env`: first what the image sets, then the container's variables and a
    /// command.</summary>
    private string[] CommandOf(JsonNode command)
    {
        var host = hostOf(ordinal);
        var variables = new Dictionary<string, string>(Variables)
        {
            ["SHARDSTORE_DIR"] = mounts["/data"],
            ["SHARDSTORE_LISTEN"] = $"{host}:7001",
            ["SHARDSTORE_PEER_LISTEN"] = $"{host}:7101",
            ["SHARDSTORE_ADMIN_LISTEN"] = $"{host}:8001",
            ["SHARDSTORE_ADMIN"] = $"http://{host}:8001",
            ["SHARDSTORE_SHARDS"] = "4",
            ["SHARDSTORE_MEMORY_MB"] = "128",
            ["SHARDSTORE_CAPACITY_CORES"] = (string)container["resources"]!["limits"]!["cpu"]!,
        };
        foreach (var entry in container["env"]!.AsArray())
        {
            variables[(string)entry!["name"]!] = (string?)entry["valueFrom"]?["fieldRef"]!["fieldPath"] switch
            {
                "metadata.name" => $"shardstore-{ordinal}",
                "metadata.namespace" => "default",
                "spec.nodeName" => Machine,
                _ => Local((string?)entry["value"] ?? ""),
            };
        }
        return
        [
            .. variables.Select(variable => $"{variable.Key}={variable.Value}"),
            .. command.AsArray().Select(word => Local((string)word!)),
        ];

        string Local(string text)
        {
            text = Reference().Replace(text, found => variables.GetValueOrDefault(found.Groups[1].Value, found.Value));
            text = PodName().Replace(text, found => hostOf(int.Parse(found.Groups[1].Value)));
            return Regex.Replace(text, string.Join('|', mounts.Keys.Select(Regex.Escape)), found => mounts[found.Value])
                .Replace("/app/shardstore.dll", NodeProcess.Program).Replace("0.0.0.0", host);
        }
    }

    [GeneratedRegex(@"\$\((\w+)\)")]
    private static partial Regex Reference();

    [GeneratedRegex(@"shardstore-(\d)\.[a-z-]+\.default\.svc")]
    private static partial Regex PodName();
}
