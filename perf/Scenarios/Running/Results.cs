using System.Globalization;

namespace ShardStore.Scenarios.Running;

/// <summary>The measurements of a benchmark, as a table whose cells have one value for each run.</summary>
internal sealed class Results
{
    private readonly OrderedDictionary<(string Row, string Column), List<double>> _cells = [];

    /// <summary>The expectations that did not hold.</summary>
    public List<string> Misses { get; } = [];

    public IEnumerable<(string Row, string Column, List<double> Values)> Cells =>
        _cells.Select(cell => (cell.Key.Row, cell.Key.Column, cell.Value));

    public static double Median(IEnumerable<double> values) => values.Order().ToArray() is [_, ..] sorted
        ? (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2 : double.NaN;

    /// <summary>With about three significant digits.</summary>
    public static string Format(double value) => Math.Abs(value) switch
    {
        double.PositiveInfinity => "never",
        >= 10_000 => (Math.Round(value / 100) * 100).ToString("N0", CultureInfo.InvariantCulture),
        var size => value.ToString(
            size >= 100 || double.IsInteger(size) ? "N0" : size >= 10 ? "0.0" : "0.00", CultureInfo.InvariantCulture),
    };

    public void Add(string row, string column, double value)
    {
        _cells.TryAdd((row, column), []);
        _cells[(row, column)].Add(value);
    }

    public void Expect(bool holds, string what) => Misses.AddRange(holds ? [] : [what]);

    public List<double> Of(string row, string column) => _cells.GetValueOrDefault((row, column)) ?? [];

    public double Median(string row, string column) => Median(Of(row, column));

    /// <summary>A Markdown table with the median of each cell, and its range if the values differ.</summary>
    /// <param name="shown">The columns to show, or none for all. A row without any of them is left out.</param>
    public IEnumerable<string> Table(params IReadOnlyList<string> shown)
    {
        string[] columns = [.. shown.Count > 0 ? shown : _cells.Keys.Select(cell => cell.Column).Distinct()];
        var rows = _cells.Keys.Where(cell => columns.Contains(cell.Column)).Select(cell => cell.Row).Distinct();
        return
        [
            Line(["", .. columns]), Line(Enumerable.Repeat("---", columns.Length + 1)),
            .. rows.Select(row => Line([row, .. columns.Select(column => Summary(Of(row, column)))])),
        ];
    }

    private static string Summary(List<double> values) => values.Count == 0 ? "–"
        : Format(values.Min()) == Format(values.Max()) ? Format(values[0])
        : $"{Format(Median(values))} ({Format(values.Min())}–{Format(values.Max())})";

    private static string Line(IEnumerable<string> cells) => $"| {string.Join(" | ", cells)} |";
}
