using System.Globalization;
using ShardStore.Node;

namespace ShardStore.Cli.Settings;

/// <summary>The settings of automatic scaling that the policy must not control.</summary>
public static class ScalingSettings
{
    private static readonly Setting<string> s_statefulSet = SettingKinds.Name("scaling-statefulset",
        "Kubernetes StatefulSet that automatic scaling resizes. Set it on all nodes.") with
    { DefaultWords = "none" };

    private static readonly Setting<string> s_command = new("scaling-command", "command", "a shell command",
        "Shell command that starts and stops nodes. It receives JSON on its standard input. Set it on all nodes.",
        text => string.IsNullOrWhiteSpace(text) ? null : new Parsed<string>(text))
    { DefaultWords = "none" };

    private static readonly Setting<string> s_url = new("scaling-url", "URL", "an http or https URL",
        "Webhook that starts and stops nodes. Set it on all nodes.", text => new Parsed<string>(text))
    { DefaultWords = "none" };

    private static readonly Setting<string> s_tokenFile = SettingKinds.Path("scaling-token-file",
        "File that contains the bearer token for scaling-url. It is reread for each request.") with
    { DefaultWords = "none" };

    private static readonly Setting<bool> s_rejoin = SettingKinds.Flag("rejoin",
        "If this node was removed from its cluster, delete its data and join again. Requires join-existing or "
        + "rejoin-via.");

    private static readonly Setting<HostPort> s_rejoinVia = NodeSettings.WithSources(SettingKinds.OneHostPort(
        "rejoin-via",
        "If this node has lost its data, it joins again through this admin address and replaces the member with its "
        + "id.") with
    { DefaultWords = "none" });

    private static readonly Setting<string> s_zoneOfNode = SettingKinds.Host("kubernetes-zone-of",
        "Take the zone and the region from the labels topology.kubernetes.io/zone and topology.kubernetes.io/region of "
        + "the Kubernetes node with this name.") with
    { DefaultWords = "none" };

    private static readonly Setting<string> s_account = SettingKinds.Path("kubernetes-account-dir",
        "Directory with the token, ca.crt and namespace of the Kubernetes service account.") with
    { Default = new Parsed<string>("/var/run/secrets/kubernetes.io/serviceaccount") };

    public static IReadOnlyList<Setting> All { get; } =
        [s_statefulSet, s_command, s_url, s_tokenFile, s_rejoin, s_rejoinVia, s_zoneOfNode, s_account];

    internal static ScalingOptions Read(SettingValues values, Func<string, string?> environment)
    {
        if (Given(s_statefulSet, s_command, s_url) is [var first, var second, ..])
            throw new UsageException($"--{second.Name} cannot be combined with --{first.Name}; choose one provider");
        var (rejoinVia, joins) = (values.TryGet(s_rejoinVia, out var via) ? via : null, $"--{NodeSettings.Enter.Name}");
        if (!values.TryGet(NodeSettings.Enter, out _))
        {
            if (values.Get(s_rejoin) && rejoinVia is null)
                throw new UsageException(values.Refusal(s_rejoin, $"requires {joins} or --{s_rejoinVia.Name}"));
            if (rejoinVia is not null && values.Get(NodeSettings.Join).Count == 0)
                throw new UsageException(values.Refusal(s_rejoinVia, $"requires {joins} or --join"));
        }
        return new ScalingOptions
        {
            StatefulSet = Text(s_statefulSet),
            Command = Text(s_command),
            Url = SurroundingsSettings.Receiver(values, s_url, $"put a token into --{s_tokenFile.Name}"),
            TokenFile = SurroundingsSettings.TokenFile(values, s_tokenFile, s_url),
            ZoneOfNode = Text(s_zoneOfNode),
            Kubernetes = Given(s_statefulSet, s_zoneOfNode) is [var user, ..]
                ? Kubernetes(values, user, environment)
                : null,
            Rejoins = values.Get(s_rejoin),
            RejoinVia = rejoinVia,
        };

        string? Text(Setting<string> setting) => values.TryGet(setting, out var text) ? text : null;

        Setting<string>[] Given(params Setting<string>[] settings) => [.. settings.Where(each => Text(each) != null)];
    }

    private static KubernetesOptions Kubernetes(SettingValues values, Setting user, Func<string, string?> environment)
    {
        var host = environment("KUBERNETES_SERVICE_HOST");
        if (Uri.CheckHostName(host) == UriHostNameType.Unknown
            || !ushort.TryParse(environment("KUBERNETES_SERVICE_PORT"), CultureInfo.InvariantCulture, out var port))
        {
            throw new UsageException(values.Refusal(
                user, "needs KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT, which Kubernetes sets in a Pod"));
        }
        var directory = Path.GetFullPath(values.Get(s_account));
        return File.Exists(Path.Combine(directory, "token"))
            ? new KubernetesOptions(new UriBuilder(Uri.UriSchemeHttps, host, port).Uri, directory)
            : throw new UsageException(values.Refusal(user, $"needs a service account, but {directory} has no token"));
    }
}
