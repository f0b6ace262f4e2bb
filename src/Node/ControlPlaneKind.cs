namespace ShardStore.Node;

/// <summary>What puts the changes of a cluster's own state in order. Chosen when the cluster is founded, and part of
/// the id that its members greet each other with and have on disk: members of two kinds never talk.</summary>
public enum ControlPlaneKind : byte
{
    /// <summary>The consensus core that shards have, too.</summary>
    Builtin = 1,
    /// <summary>DotNext.Net.Cluster.</summary>
    DotNext = 2,
}

internal static class ControlPlaneKinds
{
    private const string DotNextMark = "-dotnext";

    public static string Mark(this ControlPlaneKind kind, string clusterId) =>
        kind == ControlPlaneKind.DotNext ? clusterId + DotNextMark : clusterId;

    public static string Unmarked(string clusterId) =>
        Of(clusterId) == ControlPlaneKind.DotNext ? clusterId[..^DotNextMark.Length] : clusterId;

    public static ControlPlaneKind Of(string clusterId) =>
        clusterId.EndsWith(DotNextMark, StringComparison.Ordinal) ? ControlPlaneKind.DotNext : ControlPlaneKind.Builtin;
}
