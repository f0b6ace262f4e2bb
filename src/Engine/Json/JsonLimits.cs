namespace ShardStore.Engine;

/// <summary>The limits on documents and paths. They decide the outcome of log entries, so changing one requires a new
/// <see cref="CommandLevel"/>.</summary>
public static class JsonLimits
{
    /// <summary>The size of a document as compact text. It fits into one request, so that it can be restored.</summary>
    public const int DocumentBytesMax = 28 << 20;

    public const int DepthMax = 128;

    internal const int PathBytesMax = 64 << 10;

    internal static void CheckSize(long bytes)
    {
        if (bytes > DocumentBytesMax)
            throw Exceeded($"the JSON document would exceed {DocumentBytesMax >> 20} MiB; divide it among more keys");
    }

    internal static void CheckDepth(int depth)
    {
        if (depth > DepthMax)
            throw new CommandException($"ERR recursion limit exceeded: JSON may be nested {DepthMax} levels deep");
    }

    internal static CommandException Exceeded(string problem) => new("ERR " + problem) { IsRestriction = true };
}
