using ShardStore.Storage.Encryption;

namespace ShardStore.Node;

/// <summary>The users and the password that a node is started with.</summary>
public sealed record AccessOptions
{
    /// <summary>Holds the password of the default user; null: it needs none.</summary>
    public string? PasswordFile { get; init; }

    /// <summary>The password itself, as redis-server takes it, in place of <see cref="PasswordFile"/>.</summary>
    public string? Password { get; init; }

    /// <summary>An ACL file of Redis; null: there is the default user alone.</summary>
    public string? UsersFile { get; init; }

    /// <summary>The files overwrite the users that the cluster has.</summary>
    public bool ResetUsers { get; init; }

    /// <inheritdoc cref="Interfaces.Users.AuditLog.IncludesAccesses"/>
    public bool AuditsAccesses { get; init; }

    /// <summary>Only the password protects an address that other machines can reach, so it must never be removed.
    /// </summary>
    public bool IsPasswordRequired { get; init; }

    /// <summary>Encrypts what the node records about these users. It is set once the data directory is open.</summary>
    internal EncryptionKey? DataKey { get; init; }
}
