using System.Net;
using ShardStore.Node;
using ShardStore.Node.Network.Tls;
using static ShardStore.Cli.Settings.SettingKinds;

namespace ShardStore.Cli.Settings;

/// <summary>What a node encrypts with. The names are those that users of Redis know, where it has them.</summary>
public static class TlsSettings
{
    // Beside the plain address, so that a cluster is switched over while it serves.
    private static readonly Setting<IPEndPoint> Listen = Endpoint("tls-listen", "127.0.0.1:7401",
        "Address on which the node accepts TLS clients. If it equals listen, there is no plaintext port.")
        with
    { Default = null, DefaultWords = "none" };

    internal static readonly Setting<IPEndPoint> StandaloneListen = Endpoint("standalone-tls-listen", "127.0.0.1:6380",
        "Address of the standalone port for TLS clients. It requires tls-listen, and uses the same certificates.")
        with
    { Default = null, DefaultWords = "none" };

    private static readonly Setting<int> AnnouncePort = Whole("tls-announce-port", "port", 0, (1, 65535),
        "Port advertised to TLS clients in redirects.")
        with
    { Default = null, DefaultWords = "the port of tls-listen" };

    internal static readonly Setting<string> CertFile = SettingKinds.Path("tls-cert-file",
        "This node's certificate followed by any intermediate certificates (PEM), or a PFX file that also contains the "
        + "key. TLS files are reloaded when they change.")
        with
    { DefaultWords = "none" };

    internal static readonly Setting<string> KeyFile = SettingKinds.Path("tls-key-file",
        "Private key of the certificate (PEM).")
        with
    { DefaultWords = "the key in tls-cert-file" };

    internal static readonly Setting<string> KeyPasswordFile = SettingKinds.Path("tls-key-password-file",
        "File that contains the password of the private key.")
        with
    { DefaultWords = "none (the key is not encrypted)" };

    internal static readonly Setting<string> CaFile = SettingKinds.Path("tls-ca-file",
        "CA certificates (PEM) used to verify other nodes and clients.")
        with
    { DefaultWords = "none" };

    private static readonly Setting<TlsDemand> AuthClients = Choice("tls-auth-clients", TlsDemand.Yes,
        "Whether TLS clients must present a certificate. With optional, a certificate is verified only if one is "
        + "presented.");

    private static readonly Setting<CertificateUser> AuthClientsUser = Choice(
        "tls-auth-clients-user", CertificateUser.Off,
        "With cn, a verified client certificate logs in the user that has its common name, without a password.");

    private static readonly Setting<TlsDemand> Peers = Choice("tls-peers", TlsDemand.No,
        "Use mutual TLS between nodes. Each node's certificate must contain its id or host name. To enable it on a "
        + "running cluster, restart all nodes with optional, which accepts both, and then with yes.");

    private static readonly Setting<bool> Admin = Flag("tls-admin", "Serve the admin API over HTTPS only.");

    public static IReadOnlyList<Setting> All { get; } =
    [
        Listen, StandaloneListen, AnnouncePort, CertFile, KeyFile, KeyPasswordFile, CaFile, AuthClients,
        AuthClientsUser, Peers, Admin,
    ];

    internal static TlsOptions Read(SettingValues values)
    {
        var listen = values.TryGet(Listen, out var endpoint) ? endpoint : null;
        var options = new TlsOptions
        {
            Listen = listen,
            StandaloneListen = values.TryGet(StandaloneListen, out var standalone) ? standalone : null,
            AnnouncePort = values.TryGet(AnnouncePort, out var port) ? port : listen?.Port ?? 0,
            CertFile = FileOf(values, CertFile),
            KeyFile = FileOf(values, KeyFile),
            KeyPasswordFile = FileOf(values, KeyPasswordFile),
            CaFile = FileOf(values, CaFile),
            AuthClients = values.Get(AuthClients),
            AuthClientsUser = values.Get(AuthClientsUser),
            Peers = values.Get(Peers),
            Admin = values.Get(Admin),
        };
        Check(values, options);
        return options with { Ignored = [.. Ignored(values, options)] };
    }

    /// <summary>These are only warnings, so that the files can be rolled out before TLS is enabled.</summary>
    private static IEnumerable<string> Ignored(SettingValues values, TlsOptions options)
    {
        const string noTls = "has no effect, and nothing is encrypted; set --tls-listen, --tls-peers or --tls-admin";
        const string noListener = "has no effect without --tls-listen";
        foreach (var file in (Setting<string>[])[CertFile, KeyFile, KeyPasswordFile])
        {
            if (!options.IsUsed && values.TryGet(file, out _))
                yield return values.Refusal(file, noTls);
        }
        if (options.Listen is null && values.TryGet(AnnouncePort, out _))
            yield return values.Refusal(AnnouncePort, noListener);
        if (options.Listen is null && values.TryGet(AuthClients, out var demand) && demand != TlsDemand.No)
            yield return values.Refusal(AuthClients, noListener);
    }

    private static void Check(SettingValues values, TlsOptions options)
    {
        if (options is { StandaloneListen: not null, Listen: null })
            throw new UsageException(values.Refusal(StandaloneListen, "needs --tls-listen"));
        if (options is { AuthClientsUser: CertificateUser.Cn } and ({ Listen: null } or { AuthClients: TlsDemand.No }))
        {
            throw new UsageException(
                values.Refusal(AuthClientsUser, "needs --tls-listen, and --tls-auth-clients yes or optional"));
        }
        if (!options.IsUsed)
            return;
        if (options.CertFile is null)
            throw new UsageException(values.Refusal(UseOf(options), "needs --tls-cert-file"));
        var asksClients = options.Listen is not null && options.AuthClients != TlsDemand.No;
        if (options.CaFile is null && (asksClients || options.Peers != TlsDemand.No || options.Admin))
        {
            throw new UsageException(values.Refusal(
                asksClients ? AuthClients : UseOf(options), "needs --tls-ca-file to verify certificates"));
        }
        CheckAddress(values, options, Listen);
        CheckAddress(values, options, StandaloneListen);
    }

    private static void CheckAddress(SettingValues values, TlsOptions options, Setting<IPEndPoint> setting)
    {
        if (!values.TryGet(setting, out var listen))
            return;
        if (listen.Equals(values.Get(NodeSettings.PeerListen)) || listen.Equals(values.Get(NodeSettings.AdminListen)))
            throw new UsageException(values.Refusal(setting, "must differ from --peer-listen and --admin-listen"));
        if (!IPAddress.IsLoopback(listen.Address) && options.AuthClients != TlsDemand.Yes
            && !AccessSettings.IsClosed(values) && !values.Get(NodeSettings.AllowRemote))
        {
            throw new UsageException(values.Refusal(setting, "other machines could connect with neither a certificate "
                + "nor a password; use --tls-auth-clients yes, --password-file, a loopback address, or --allow-remote "
                + "in a trusted network"));
        }
    }

    private static Setting UseOf(TlsOptions options) =>
        options.Listen is not null ? Listen : options.Peers != TlsDemand.No ? Peers : Admin;

    internal static string? FileOf(SettingValues values, Setting<string> setting) =>
        values.TryGet(setting, out var path) ? System.IO.Path.GetFullPath(path) : null;
}
