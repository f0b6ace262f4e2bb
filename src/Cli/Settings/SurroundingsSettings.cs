using System.Net;
using ShardStore.Node;
using static ShardStore.Cli.Settings.SettingKinds;

namespace ShardStore.Cli.Settings;

/// <summary>Whom a node tells how it and its cluster are.</summary>
public static class SurroundingsSettings
{
    public static readonly Setting<IPEndPoint> AgentListen = Endpoint("agent-listen", "127.0.0.1:9001",
        "Address for HAProxy's agent-check. The reported weight drops when an overload is forecast.")
        with
    { Default = null, DefaultWords = "none" };

    // Its path may be a secret, as those of chat services are, so that no refusal may show the value.
    public static readonly Setting<string> AlertUrl = new("alert-url", "URL", "an http or https URL",
        "Webhook URL for alerts, in Alertmanager format. Set it on all nodes.",
        text => new Parsed<string>(text))
    { DefaultWords = "none" };

    public static readonly Setting<string> AlertTokenFile = SettingKinds.Path("alert-token-file",
        "File that contains the bearer token for alert-url. It is reread for each request.")
        with
    { DefaultWords = "none" };

    public static readonly Setting<string> OtlpEndpoint = new("otlp-endpoint", "URL", "an http or https URL",
        "OTLP collector that receives this node's metrics. Port 4317 uses gRPC and other ports use HTTP. The standard "
        + "OTEL_* variables configure the rest.",
        text => new Parsed<string>(text))
    { DefaultWords = "OTEL_EXPORTER_OTLP_ENDPOINT, if it is set" };

    public static IReadOnlyList<Setting> All { get; } = [AgentListen, AlertUrl, AlertTokenFile, OtlpEndpoint];

    internal static IntegrationOptions Read(SettingValues values) => new()
    {
        AgentListen = AgentAddress(values),
        AlertUrl = Receiver(values, AlertUrl, $"put a token into --{AlertTokenFile.Name}"),
        AlertTokenFile = TokenFile(values, AlertTokenFile, AlertUrl),
        OtlpEndpoint = Receiver(values, OtlpEndpoint, "put a token into OTEL_EXPORTER_OTLP_HEADERS"),
    };

    internal static Uri? Receiver(SettingValues values, Setting<string> setting, string remedy)
    {
        if (!values.TryGet(setting, out var text))
            return null;
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
            throw new UsageException($"--{setting.Name}: must be {setting.Allowed}, such as https://host/path");
        return url.UserInfo.Length == 0 ? url : throw new UsageException(
            $"--{setting.Name}: must not contain a user or password; {remedy}");
    }

    internal static string? TokenFile(SettingValues values, Setting<string> file, Setting<string> url)
    {
        if (!values.TryGet(file, out var path))
            return null;
        if (!values.TryGet(url, out _))
            throw new UsageException(values.Refusal(file, $"is for --{url.Name}, which is missing"));
        return File.Exists(path)
            ? System.IO.Path.GetFullPath(path)
            : throw new UsageException(values.Refusal(file, "must be an existing file"));
    }

    private static IPEndPoint? AgentAddress(SettingValues values)
    {
        if (!values.TryGet(AgentListen, out var agent))
            return null;
        Setting<IPEndPoint>[] others = [NodeSettings.Listen, NodeSettings.PeerListen, NodeSettings.AdminListen];
        if (others.FirstOrDefault(other => values.Get(other).Equals(agent)) is { } taken)
            throw new UsageException(values.Refusal(AgentListen, $"must differ from --{taken.Name} {agent}"));
        if (!IPAddress.IsLoopback(agent.Address) && !values.Get(NodeSettings.AllowRemote))
        {
            throw new UsageException(values.Refusal(AgentListen, "other machines could connect, and an agent check has "
                + "neither TLS nor a password; use a loopback address such as 127.0.0.1, or --allow-remote in a "
                + "trusted network"));
        }
        return agent;
    }
}
