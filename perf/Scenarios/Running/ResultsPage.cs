using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardStore.Perf;

namespace ShardStore.Scenarios.Running;

/// <summary>Writes results to perf/results, and the published ones into perf/README.md.</summary>
internal static class ResultsPage
{
    private const string End = "<!--end-->";

    private static readonly JsonSerializerOptions s_json = new(JsonSerializerDefaults.Web)
    {
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static void Append(string name, Results results) =>
        File.AppendAllLines(Provenance.ResultsFile(name), Records(results, columns: []));

    /// <summary>Replaces the records of a published benchmark and its table.</summary>
    public static void Publish(Preset preset, Results results)
    {
        File.WriteAllLines(Provenance.ResultsFile(preset.Name), Records(results, preset.Columns));
        var path = Path.Combine(Provenance.Root, "perf", "README.md");
        File.WriteAllText(path, Replace(File.ReadAllText(path), preset, results));
    }

    public static string Replace(string page, Preset preset, Results results)
    {
        var begin = $"<!--{preset.Name}-->\n";
        if (page.IndexOf(begin, StringComparison.Ordinal) is not (>= 0 and var at))
            throw new IOException($"perf/README.md has no line {begin.Trim()} for the results");
        var runs = results.Cells.Min(cell => cell.Values.Count);
        return page[..(at + begin.Length)] + string.Join('\n', results.Table(preset.Columns))
            + $"\n\n`./perf/run {preset.Name}`, {runs} runs on {Provenance.Machine}.\n"
            + page[page.IndexOf(End, at, StringComparison.Ordinal)..];
    }

    private static IEnumerable<string> Records(Results results, IReadOnlyList<string> columns) =>
        from cell in results.Cells
        where columns.Count == 0 || columns.Contains(cell.Column)
        let values = cell.Values.Select(value => Math.Round(value, 3))
        select JsonSerializer.Serialize(
            new { Provenance.At, Provenance.Commit, Provenance.Machine, cell.Row, cell.Column, values }, s_json);
}
