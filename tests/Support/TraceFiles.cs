namespace ShardStore.Tests;

/// <summary>Real load traces, which are not part of the repository.</summary>
internal static class TraceFiles
{
    public static string Folder { get; } = Environment.GetEnvironmentVariable("SHARDSTORE_TRACES") ?? "";

    /// <summary>The reason to skip a test that needs these files, given relative to the folder, or null.</summary>
    public static string? Missing(string[] files) => !Directory.Exists(Folder)
        ? "SHARDSTORE_TRACES does not name a directory of load traces"
        : files.Where(file => !File.Exists(Path.Combine(Folder, file)))
            .Select(file => $"SHARDSTORE_TRACES has no file {file}").FirstOrDefault();
}

[AttributeUsage(AttributeTargets.Method)]
internal sealed class TraceFactAttribute : FactAttribute
{
    public TraceFactAttribute(params string[] files) => Skip = TraceFiles.Missing(files);
}

[AttributeUsage(AttributeTargets.Method)]
internal sealed class TraceTheoryAttribute : TheoryAttribute
{
    public TraceTheoryAttribute(params string[] files) => Skip = TraceFiles.Missing(files);
}
