using ShardStore.Node;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Dev;

/// <summary>Tells where the nodes of a cluster on this machine are, and what to type at them.</summary>
internal sealed class DevWelcome(IReadOnlyList<NodeOptions> nodes)
{
    private readonly NodeOptions _first = nodes[0];
    private readonly string? _authority = Quoted(nodes[0].Tls.CaFile);
    private readonly string? _password = Quoted(nodes[0].Access.PasswordFile);

    private string Login => _password is null ? "" : $" --password-file {_password}";

    public void Write(TextWriter output, ClusterView? cluster)
    {
        output.WriteLine($"ShardStore: {nodes.Count} nodes" + (cluster is null
            ? ""
            : $", {cluster.ShardCount} shards, {cluster.ReplicasPerShard} replicas each"));
        foreach (var node in nodes)
        {
            output.WriteLine($"  {node.Id}  clients {node.Listen}   admin {Address(node)}"
                + (node.StandaloneListen is { } standalone ? $"   standalone {standalone}" : ""));
        }
        output.WriteLine("Try:");
        output.WriteLine($"  {Redis()} set hello world");
        output.WriteLine($"  {Address(_first)}/ (open the dashboard in a browser)");
        output.WriteLine($"  {Ctl()} nodes");
        output.WriteLine($"  {Ctl()} recommendations --watch");
        output.WriteLine($"  {Bench()} --seconds 10");
    }

    private static string Address(NodeOptions node) => LocalCluster.AdminOf(node).OriginalString;

    private string Redis() => (_password is null ? "" : $"REDISCLI_AUTH=$(cat {_password}) ")
        + $"redis-cli -c -p {_first.Listen.Port}" + (_authority is null ? "" : $" --tls --cacert {_authority}");

    private string Ctl() => $"{ThisProgram.Name} ctl --admin {Address(_first)}"
        + (_authority is null ? "" : $" --ca {_authority}") + Login;

    private string Bench() => $"{ThisProgram.Name} bench --endpoints {_first.Listen}"
        + (_authority is null ? "" : $" --tls --tls-ca-file {_authority}") + Login;

    /// <summary>For a shell.</summary>
    private static string? Quoted(string? path) =>
        path?.All(c => char.IsLetterOrDigit(c) || "/._-".Contains(c)) == false ? $"'{path}'" : path;
}
