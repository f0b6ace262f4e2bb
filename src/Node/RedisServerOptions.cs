namespace ShardStore.Node;

/// <summary>For a node that was started in place of redis-server, by a tool that expects its first write to succeed.
/// </summary>
/// <param name="IgnoredOptions">The names of the given Redis options that have no effect.</param>
public sealed record RedisServerOptions(IReadOnlyList<string> IgnoredOptions)
{
    /// <summary>Where Redis would write its RDB file, which may be outside the node's own directory.</summary>
    public string? SavePath { get; init; }
}
