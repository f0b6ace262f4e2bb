namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET and POST /api/v1/users.</summary>
public sealed record UsersView
{
    /// <summary>The ACL rules by user name, with passwords as salted hashes. Each character stands for one byte.
    /// </summary>
    public required IReadOnlyDictionary<string, string> Users { get; init; }
}

/// <summary>The response to POST /api/v1/users.</summary>
/// <param name="Restored">The number of users that were created or replaced.</param>
/// <param name="DefaultKept">The given default user needs no password, and so did not replace one that does.</param>
public sealed record UsersRestoredView(int Restored, bool DefaultKept)
{
    /// <summary>The rules that the cluster now has for those users, because the caller's login may have been replaced.
    /// </summary>
    public required IReadOnlyDictionary<string, string> Users { get; init; }
}
