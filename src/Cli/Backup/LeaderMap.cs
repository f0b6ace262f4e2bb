using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Backup;

/// <summary>Who leads which shard, as any node of the cluster tells it.</summary>
internal sealed class LeaderMap(Uri admin)
{
    private string _scheme = admin.Scheme;

    public IReadOnlyList<ShardView> Shards { get; private set; } = [];
    public IReadOnlyList<NodeView> Nodes { get; private set; } = [];

    /// <summary>Node and admin address of a shard's leader; null during an election.</summary>
    public (string Node, Uri Admin)? LeaderOf(int shard)
    {
        var leader = Shards.FirstOrDefault(view => view.Id == shard)?.Leader;
        return Nodes.FirstOrDefault(view => view.Name == leader) is { } node ? (node.Name, AddressOf(node)) : null;
    }

    /// <summary>Reads the map anew from the node that was named, or from the others when that one is gone.</summary>
    public async Task RefreshAsync(CancellationToken stop)
    {
        AdminProblemException? problem = null;
        foreach (var address in Nodes.Where(node => node.State != "down").Select(AddressOf).Prepend(admin))
        {
            try
            {
                using var client = new AdminClient(address);
                Nodes = await client.GetAsync("nodes", AdminJson.Default.IReadOnlyListNodeView, stop);
                // Nodes of one cluster speak alike; the client finds out.
                _scheme = client.Root.Scheme;
                Shards = await client.GetAsync("shards", AdminJson.Default.IReadOnlyListShardView, stop);
                return;
            }
            catch (AdminProblemException refused)
            {
                problem ??= refused;
            }
        }
        throw problem!;
    }

    private Uri AddressOf(NodeView node) => new UriBuilder(_scheme, node.Host, node.AdminPort).Uri;
}
