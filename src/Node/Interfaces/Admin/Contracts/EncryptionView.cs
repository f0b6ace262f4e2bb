namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/encryption: the encryption at rest of every node.</summary>
public sealed record EncryptionView
{
    public required IReadOnlyList<NodeEncryptionView> Nodes { get; init; }

    /// <summary>The nodes that did not answer.</summary>
    public required IReadOnlyList<string> MissingNodes { get; init; }
}

/// <param name="Name">The node's name.</param>
/// <param name="KeyId">The master key that its next start needs; null if it is not encrypted.</param>
/// <param name="PlaintextBytes">The size of its data files that are not encrypted.</param>
/// <param name="Problem">Why it could not reload its master key.</param>
public sealed record NodeEncryptionView(string Name, string? KeyId, long PlaintextBytes, string? Problem);
