using System.Net;
using ShardStore.Node;
using ShardStore.Node.Network.Tls;

namespace ShardStore.Cli.Dev;

/// <summary>TLS on all ports of a cluster on this machine, by an authority of its own in the cluster's folder, which
/// `certs` can use for more nodes.</summary>
internal sealed class DevCertificates
{
    private static readonly TimeSpan Valid = TimeSpan.FromDays(365);
    private static readonly string[] ThisMachine = ["localhost", "127.0.0.1", "::1"];

    private readonly CertificateFolder _folder;

    private DevCertificates(CertificateFolder folder) => _folder = folder;

    public string AuthorityFile => _folder.At("ca.crt");

    /// <param name="directory">Of the cluster.</param>
    /// <param name="nodes">Their ids.</param>
    public static DevCertificates Make(string directory, IEnumerable<string> nodes)
    {
        var folder = CertificateFolder.Open(Path.Combine(directory, "certs"), Valid);
        foreach (var node in nodes)
            folder.Issue(node, ThisMachine);
        return new DevCertificates(folder);
    }

    /// <param name="node">Its id.</param>
    /// <param name="clients">Where its clients connect.</param>
    public TlsOptions OptionsOf(string node, IPEndPoint clients) => new()
    {
        Listen = clients,
        AnnouncePort = clients.Port,
        CertFile = _folder.At(node + ".crt"),
        KeyFile = _folder.At(node + ".key"),
        CaFile = AuthorityFile,
        AuthClients = TlsDemand.Optional,
        Peers = TlsDemand.Yes,
        Admin = true,
    };
}
