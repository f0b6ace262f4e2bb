using ShardStore.Engine;

namespace ShardStore.Node.Network.Transport;

/// <summary>A peer uses the formats of a release before the previous one.</summary>
public sealed class OutdatedPeerException() : PeerProtocolException($"it {Reason}")
{
    /// <summary>Completes a sentence whose subject is the other node.</summary>
    public static string Reason { get; } = string.Format(
        System.Globalization.CultureInfo.InvariantCulture,
        "runs a release before {0}, or has not been finalized at {0}. Upgrade all nodes to {0} and run `shardstore ctl "
        + "upgrade finalize` first, or stop all nodes and then start them with {1}",
        CommandLevel.ReleaseOf(CommandLevel.Previous), CommandLevel.ReleaseOf(CommandLevel.Current));
}
