using System.CommandLine;
using System.Net;
using ShardStore.Cli.Certs;
using ShardStore.Cli.Settings;
using ShardStore.Node;
using ShardStore.Node.Network.Tls;
using static ShardStore.Cli.Settings.SettingKinds;

namespace ShardStore.Cli;

/// <summary>`certs`: an authority of one's own, and certificates for the nodes and clients of a cluster.</summary>
internal static class CertsVerb
{
    // What most browsers and clients still take.
    private const int DaysMax = 825;

    private static readonly Setting<string> To = SettingKinds.Path("to",
        "Output directory. An existing CA is reused; the other certificates are always regenerated.")
        with
    { Default = new Parsed<string>("certs") };

    private static readonly Setting<IReadOnlyList<NodeNames>> Nodes = new(
        "nodes", "list of id=host/host", "comma-separated node ids, each with its hosts, such as n1=10.0.0.1/db1.lan",
        "Nodes to issue certificates for, each with its host names and IP addresses.", NodeNames.Parse)
    {
        Default = NodeNames.Parse("n1,n2,n3"),
        DefaultWords = "n1,n2,n3 on this machine",
    };

    private static readonly Setting<string> Client = Name("client", "Name in the client certificate.")
        with
    { Default = new Parsed<string>("client") };

    private static readonly Setting<int> Days = Whole("days", "days", 365, (1, DaysMax),
        "Validity period of the certificates. The CA is valid ten times as long.");

    public static Command Build(Func<string, string?> environment)
    {
        var verb = new Command("certs",
            "Create a CA and TLS certificates for nodes and clients. Anyone with ca.key can issue more, so do not copy "
            + "it to the nodes.");
        var options = new SettingOptions(verb, [To, Nodes, Client, Days]);
        verb.SetAction(parsed =>
        {
            var values = new SettingValues(options.Given(parsed), environment, file: null);
            Run(values, parsed.InvocationConfiguration.Output);
            return ExitCode.Done;
        });
        return verb;
    }

    private static void Run(SettingValues values, TextWriter output)
    {
        var nodes = values.Get(Nodes);
        var client = values.Get(Client);
        if (nodes.Any(node => node.Id == client) || client == CertificateFolder.AuthorityName
            || nodes.Any(node => node.Id == CertificateFolder.AuthorityName))
        {
            throw new UsageException(values.Refusal(
                Client, $"nodes, the client and '{CertificateFolder.AuthorityName}' must have different names"));
        }
        var folder = CertificateFolder.Open(values.Get(To), TimeSpan.FromDays(values.Get(Days)));
        foreach (var node in nodes)
            folder.Issue(node.Id, node.Hosts);
        folder.Issue(client, []);
        output.WriteLine($"Wrote ca.crt to {folder.Path}, and a .crt and a .key file for each of "
            + string.Join(", ", nodes.Select(node => node.Id).Append(client)));
        output.WriteLine();
        WriteHint(folder, nodes[0], output);
    }

    /// <summary>The ports and TLS settings are those of docs/first-cluster.md.</summary>
    private static void WriteHint(CertificateFolder folder, NodeNames node, TextWriter output)
    {
        var address = node.Hosts.Select(host => IPAddress.TryParse(host, out var parsed) ? parsed : null)
            .FirstOrDefault(parsed => parsed is not null);
        var host = address?.ToString() ?? node.Hosts[0].Replace("*", node.Id, StringComparison.Ordinal);
        var (ca, password) = (folder.At("ca.crt"), folder.At("password"));
        output.WriteLine($"""
            Create a password, then start each node with its own id, address and certificate, and the same --join:

              (umask 077; head -c 24 /dev/urandom | base64 | tr -d +/ > {password})
              {ThisProgram.Name} node --id {node.Id} --dir data/{node.Id} --password-file {password} \
                --listen {At(7001)} --peer-listen {At(7101)} --admin-listen {At(8001)} \
                --tls-listen {At(7001)} --tls-peers yes --tls-admin --tls-auth-clients no \
                --standalone-tls-listen {At(6379)} \
                --tls-ca-file {ca} --tls-cert-file {folder.At(node.Id + ".crt")} \
                --tls-key-file {folder.At(node.Id + ".key")} --join PEER_ADDRESSES
              REDISCLI_AUTH=$(cat {password}) redis-cli -c -h {host} -p 7001 --tls --cacert {ca}

            Clients without cluster support use port 6379.
            The client certificate is needed only with --tls-auth-clients yes.
            """);

        IPEndPoint At(int port) => new(address ?? IPAddress.Any, port);
    }
}
