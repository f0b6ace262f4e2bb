using System.Globalization;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Segments;

/// <summary>The files of a store's log. A segment is raw or compressed, and may have hints. If a crash has left both
/// forms, the raw one counts.</summary>
internal static class SegmentNames
{
    private const string Prefix = "log.";
    private const string HintsSuffix = ".hints";
    private const int Digits = 8;

    public static string Raw(string directory, int segment) =>
        Path.Combine(directory, Prefix + segment.ToString("D8", CultureInfo.InvariantCulture));

    public static string Compressed(string directory, int segment) => Raw(directory, segment) + ".lz4";

    public static string Hints(string directory, int segment) => Raw(directory, segment) + HintsSuffix;

    public static bool IsHints(string path) => path.EndsWith(HintsSuffix, StringComparison.Ordinal);

    public static string Temporary(string directory, int segment) =>
        Raw(directory, segment) + DurableFile.TemporarySuffix;

    /// <summary>Every file of every segment.</summary>
    public static IEnumerable<(int Segment, string Path)> In(string directory)
    {
        foreach (string path in Directory.GetFiles(directory, Prefix + "*"))
        {
            if (Path.GetFileName(path).Split('.') is [_, { Length: >= Digits } number, ..]
                && int.TryParse(number, CultureInfo.InvariantCulture, out int segment))
                yield return (segment, path);
        }
    }
}
