using ShardStore.Node.Network.Transport;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Hosting;

/// <summary>The nodes of an older cluster that this node knows of. They are kept in the file "older-nodes", in the
/// format of a <see cref="ClusterClaim"/>, which exists only once there is one. Nodes are only added, and only change
/// to being abandoned, so the members agree in whichever order they exchange them. Thread-safe.</summary>
internal sealed class OlderNodeFile
{
    /// <summary>They must fit into a claim.</summary>
    private const int NodesMax = 32;

    private readonly string _path;
    private readonly Lock _gate = new();
    private volatile OlderNode[] _nodes = [];
    private OlderNode[] _saved;
    private Task _saving = Task.CompletedTask;

    /// <exception cref="IOException">The file is corrupt.</exception>
    public OlderNodeFile(string directory)
    {
        _path = Path.Combine(directory, "older-nodes");
        try
        {
            if (File.Exists(_path))
                _nodes = [.. ClusterClaim.Decode(File.ReadAllBytes(_path)).OlderNodes];
        }
        catch (PeerProtocolException corrupt)
        {
            throw new IOException($"{_path} is corrupt; it records that an initial node belongs to an older cluster, "
                + "so delete it only if you want to keep this cluster", corrupt);
        }
        _saved = _nodes;
    }

    public IReadOnlyList<OlderNode> Nodes => _nodes;

    public void Merge(IEnumerable<OlderNode> nodes)
    {
        lock (_gate)
        {
            OlderNode[] merged = [.. _nodes.Concat(nodes).GroupBy(node => node.DiskId)
                .Select(same => same.First() with { IsAbandoned = same.Any(node => node.IsAbandoned) }).Take(NodesMax)];
            if (!merged.SequenceEqual(_nodes))
                _nodes = merged;
        }
    }

    /// <summary>Completes when everything that was merged before is on disk.</summary>
    public Task SaveAsync()
    {
        lock (_gate)
        {
            return _saving.IsCompletedSuccessfully && _saved == _nodes
                ? _saving
                : _saving = _saving.ContinueWith(_ => Save(), TaskScheduler.Default);
        }
    }

    private void Save()
    {
        var nodes = _nodes;
        DurableFile.Write(_path, (ClusterClaim.None with { OlderNodes = nodes }).Encode());
        _saved = nodes;
    }
}
