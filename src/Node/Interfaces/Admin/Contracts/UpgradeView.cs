using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/upgrade: how far the cluster is in an upgrade to the release of the answering node.</summary>
public sealed record UpgradeView
{
    public required string Release { get; init; }

    /// <summary>The release whose formats the cluster writes.</summary>
    public required string FormatRelease { get; init; }

    public required bool IsFinalized { get; init; }

    /// <summary>The oldest release that nodes can be downgraded to; null if a rollback is no longer possible.</summary>
    public string? RollbackRelease { get; init; }

    /// <summary>What prevents a finalization now.</summary>
    public required IReadOnlyList<string> Obstacles { get; init; }

    /// <summary>The features that wait for the finalization.</summary>
    public required IReadOnlyList<string> PendingFeatures { get; init; }

    public required IReadOnlyList<NodeReleaseView> Nodes { get; init; }
}

/// <param name="Name">The node's name.</param>
/// <param name="Release">Null if the node did not answer.</param>
public sealed record NodeReleaseView(string Name, string? Release);
