using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ShardStore.Cli.Access;
using ShardStore.Cli.Settings;
using ShardStore.Client;
using ShardStore.Node;
using ShardStore.Node.Network.Tls;

namespace ShardStore.Cli.Import;

/// <summary>The options that name the source of an import or the target of an export, and how to log in to it.
/// </summary>
internal sealed class ServerUrlSettings(string role, Setting<string> location)
{
    private const string UrlForm = "redis://[[user:]password@]host[:port][/database]";

    public static ServerUrlSettings Source { get; } = new("source", SettingKinds.Path("from",
        $"RDB file, or a running server as {UrlForm}. Use rediss:// for TLS. For a Redis Cluster, give any node."));

    public static ServerUrlSettings Target { get; } = new("target", SettingKinds.Path("to",
        "RDB file to create, whose directory also needs room for a temporary backup. Or an empty server or Redis "
        + "Cluster, as redis://[[user:]password@]host[:port]. Use rediss:// for TLS."));

    public Setting<string> Location => location;

    public IReadOnlyList<Setting> OfAccess => [PasswordFile, CaFile, CertFile, KeyFile, KeyPasswordFile];

    private Setting<string> PasswordFile { get; } = SettingKinds.Path($"{role}-password-file",
        $"File that contains the password for the {role}. With it, redis://name@host names a user.") with
    { DefaultWords = "the password in the URL" };

    private Setting<string> CaFile { get; } = SettingKinds.Path($"{role}-ca-file",
        $"CA certificates (PEM) by which a rediss:// {role} is verified.") with
    { DefaultWords = "the system's trusted CAs" };

    private Setting<string> CertFile { get; } = SettingKinds.Path($"{role}-cert-file",
        $"Client certificate for a rediss:// {role}, followed by any intermediate certificates (PEM), or a PFX file "
        + "that also contains the key.") with
    { DefaultWords = "none" };

    private Setting<string> KeyFile { get; } = SettingKinds.Path($"{role}-key-file",
        $"Private key of {role}-cert-file (PEM).") with
    { DefaultWords = $"the key in {role}-cert-file" };

    private Setting<string> KeyPasswordFile { get; } = SettingKinds.Path($"{role}-key-password-file",
        "File that contains the password of that private key.") with
    { DefaultWords = "none (the key is not encrypted)" };

    public static NodeAddress AddressOf(Uri url) => new(url.IdnHost, url.Port < 0 ? 6379 : url.Port);

    /// <summary>Returns null for a file. The error does not repeat the value, which may contain a password.</summary>
    public Uri? UrlOf(SettingValues values)
    {
        var text = values.Get(Location);
        var lacksScheme = text.Contains('@') && text[0] is not ('/' or '.') && !File.Exists(text);
        if (!text.Contains("://", StringComparison.Ordinal) && !lacksScheme)
            return null;
        return Uri.TryCreate(text, UriKind.Absolute, out var url)
            && url is { Scheme: "redis" or "rediss" or "valkey" or "valkeys", Host.Length: > 0, Query: "" }
            && !url.Fragment.Contains('@') && uint.TryParse("0" + url.AbsolutePath.Trim('/'), out _) ? url
            : throw new UsageException($"--{Location.Name}: must be a file or a URL of the form {UrlForm}; "
                + "percent-encode special characters in the password");
    }

    public SourceAccess AccessTo(Uri url, SettingValues values)
    {
        var isSecure = url.Scheme is "rediss" or "valkeys";
        foreach (var setting in (Setting<string>[])[CaFile, CertFile])
        {
            if (!isSecure && values.TryGet(setting, out _))
                throw new UsageException(values.Refusal(setting, "requires a rediss:// URL"));
        }
        var login = Array.ConvertAll(url.UserInfo.Split(':', 2), Uri.UnescapeDataString);
        var (user, password) = login switch
        {
            _ when values.TryGet(PasswordFile, out var file) => (login[0], ReadPassword(file)),
            [var name, var given] => (name, given),
            [{ Length: > 0 } alone] => ("", alone),
            _ => ("", null),
        };
        return new SourceAccess
        {
            Role = role,
            User = user,
            Password = password,
            IsSecure = isSecure,
            Trust = values.TryGet(CaFile, out var authorities) ? TrustIn(authorities) : null,
            Certificate = ReadCertificate(values),
        };
    }

    private static string ReadPassword(string path) => File.ReadAllText(path).TrimEnd('\r', '\n');

    private SslStreamCertificateContext? ReadCertificate(SettingValues values)
    {
        try
        {
            return ClientTls.ReadCertificate(values, CertFile, KeyFile, KeyPasswordFile);
        }
        catch (CertificateException invalid)
        {
            // The message names the corresponding options of a node.
            throw new CertificateException(
                invalid.Message.Replace("--tls-", $"--{role}-", StringComparison.Ordinal), invalid);
        }
    }

    private X509ChainPolicy TrustIn(string path)
    {
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        try
        {
            trust.CustomTrustStore.ImportFromPemFile(path);
            return trust;
        }
        catch (CryptographicException invalid)
        {
            throw new UsageException($"--{CaFile.Name} '{path}': must contain PEM certificates: {invalid.Message}");
        }
    }
}
