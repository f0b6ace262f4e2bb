using System.Runtime.ExceptionServices;
using ShardStore.Node.Network.Transport;
using ShardStore.Storage.Encryption;

namespace ShardStore.Node.Control.Consensus;

/// <summary>What a node needs to order the cluster's own state by DotNext.</summary>
public sealed record OrderSettings
{
    /// <summary>Of the log and the votes.</summary>
    public required string Directory { get; init; }

    /// <summary>Encrypts the commands in the log; null if the node is not encrypted.</summary>
    public EncryptionKey? Key { get; init; }

    /// <summary>To and from other nodes.</summary>
    public PeerStreams Streams { get; init; } = new((_, _) => false);

    /// <summary>Numbers of the other nodes that this one knows.</summary>
    public Func<IReadOnlyList<int>> Others { get; init; } = () => [];

    /// <summary>Nodes 1 to that many found the cluster; 0 for a node that enters.</summary>
    public required int FoundingNodes { get; init; }

    public required int ElectionMs { get; init; }
    public required int HeartbeatMs { get; init; }

    /// <summary>The node cannot go on.</summary>
    public Action<Exception> OnFatal { get; init; } = ExceptionDispatchInfo.Throw;
}
