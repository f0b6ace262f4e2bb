using ShardStore.Tests;

namespace ShardStore.Cli.Tests.Docs;

/// <summary>Parts of the manual that are generated from the program. Their tests compare them, or rewrite them when
/// SHARDSTORE_WRITE_DOCS=1 is set.</summary>
internal static class GeneratedDocs
{
    public const string Advice = "The manual is out of date. Regenerate it: SHARDSTORE_WRITE_DOCS=1 ./test Generated";

    public static bool IsWriting => Environment.GetEnvironmentVariable("SHARDSTORE_WRITE_DOCS") == "1";

    public static string PathOf(string name) => Path.Combine(DocPages.Root, "docs", name);

    /// <summary>Replaces the lines between each table's begin and end comments, and returns the whole page.</summary>
    public static string Check(string name, params IEnumerable<(string Name, IEnumerable<string> Rows)> tables)
    {
        var stored = File.ReadAllText(PathOf(name));
        var page = stored;
        foreach (var (table, rows) in tables)
        {
            var (begin, end) = ($"<!-- begin {table} -->\n", $"<!-- end {table} -->");
            var from = page.IndexOf(begin, StringComparison.Ordinal) + begin.Length;
            page = page[..from] + string.Join('\n', rows) + "\n" + page[page.IndexOf(end, StringComparison.Ordinal)..];
        }
        if (IsWriting)
            File.WriteAllText(PathOf(name), page);
        else
            Assert.True(page == stored, Advice);
        return page;
    }
}
