using System.Globalization;
using System.Text;

namespace ShardStore.Cli.Files;

/// <summary>
/// Demand over time from a file: a line of column names, one of them the time, then a line a point. One column of
/// values is the demand on one shard; several are one a shard. Times stand on a regular grid. Lines with '#' in front
/// ("# name: value") may say more: "interval_s", the step of the grid; "season_steps", the steps after which the demand
/// repeats itself; "time_zone" of dates without one; "decimal" of 1.234, point or comma.
/// </summary>
public sealed class TraceFile
{
    /// <summary>No demand is larger, in any unit; squares of it and sums of those are still numbers.</summary>
    private const double ValueMax = 1e100;

    internal const string Interval = "interval_s";
    internal const string Season = "season_steps";

    internal TraceFile(
        IReadOnlyDictionary<string, string> header, string[] columns, (double S, int Line)[] times, double[][] values)
    {
        Header = header;
        Columns = columns;
        TimesS = [.. times.Select(time => time.S)];
        Lines = [.. times.Select(time => time.Line)];
        Values = Measured = values;
        if (header.TryGetValue(Season, out var text))
            SeasonSteps = int.Parse(text, NumberStyles.None, CultureInfo.InvariantCulture);
    }

    public IReadOnlyDictionary<string, string> Header { get; }

    /// <summary>Names of the value columns.</summary>
    public IReadOnlyList<string> Columns { get; }

    /// <summary>Unit: seconds, from any start.</summary>
    public IReadOnlyList<double> TimesS { get; }

    /// <summary>One array a column, one value a point.</summary>
    public IReadOnlyList<double[]> Values { get; }

    /// <summary>Like <see cref="Values"/>, but NaN where the file has a gap: an empty cell, a word such as NaN, or a
    /// missing row. In <see cref="Values"/> a gap repeats the value before it.</summary>
    public IReadOnlyList<double[]> Measured { get; init; }

    /// <summary>A sentence that says how many gaps there are; null if there are none.</summary>
    public string? Gaps { get; init; }

    /// <summary>Number in the file of each point's line, for whoever finds more wrong with it.</summary>
    public IReadOnlyList<int> Lines { get; }

    /// <summary>Number of the line with the names of the columns.</summary>
    public required int ColumnsLine { get; init; }

    /// <summary>True for dates of which nothing says the zone: they were taken as UTC.</summary>
    public bool LacksZone { get; init; }

    public double DurationS => TimesS[^1] - TimesS[0];

    /// <summary>Steps after which the demand repeats itself, as the header says (1: never); null when it does not
    /// say.</summary>
    public int? SeasonSteps { get; }

    /// <exception cref="TraceFormatException">The file is not a trace.</exception>
    public static TraceFile Load(string path, double valueMax = ValueMax)
    {
        if (!File.Exists(path))
            throw new TraceFormatException($"trace {path} does not exist");
        try
        {
            var text = TextFile.Decode(File.ReadAllBytes(path), otherwise: Encoding.Latin1);
            return new TraceReader(Path.GetFileName(path), valueMax).Read(text);
        }
        catch (InvalidDataException e)
        {
            throw new TraceFormatException($"trace {path} {e.Message}", e);
        }
    }

    /// <param name="reader">The text.</param>
    /// <param name="name">What to call it in errors.</param>
    /// <param name="valueMax">Largest value that is allowed.</param>
    /// <exception cref="TraceFormatException">The text is not a trace.</exception>
    public static TraceFile Parse(TextReader reader, string name, double valueMax = ValueMax) =>
        new TraceReader(name, valueMax).Read(TextFile.WithPlainEnds(reader.ReadToEnd()));

    /// <summary>For those who use <see cref="Values"/>: reports the gaps that were filled in, if any.</summary>
    public TraceFile ReportGaps(Action<string>? warn)
    {
        if (Gaps is not null)
            warn?.Invoke($"{Gaps}; each is filled with the value before it");
        return this;
    }

    /// <summary>The same times with fewer columns, each the sum of some.</summary>
    /// <param name="groups">Places of columns, from 0.</param>
    public TraceFile Summed(IReadOnlyList<int[]> groups) => new(
        Header, [.. groups.Select(group => string.Join('+', group.Select(column => Columns[column])))],
        [.. TimesS.Zip(Lines)], [.. groups.Select(SumOf)])
    {
        ColumnsLine = ColumnsLine,
    };

    /// <summary>A column's value at a time from the start, straight between two points; the last one holds on.
    /// </summary>
    public double ValueAt(int column, double elapsedS)
    {
        var values = Values[column];
        var time = TimesS[0] + Math.Max(0, elapsedS);
        if (time >= TimesS[^1])
            return values[^1];
        var step = TimesS[1] - TimesS[0];
        var index = Math.Min((int)((time - TimesS[0]) / step), values.Length - 2);
        var share = (time - TimesS[index]) / step;
        return values[index] + ((values[index + 1] - values[index]) * Math.Clamp(share, 0, 1));
    }

    private double[] SumOf(int[] group)
    {
        var sum = new double[TimesS.Count];
        foreach (var column in group)
        {
            for (var i = 0; i < sum.Length; i++)
                sum[i] += Values[column][i];
        }
        return sum;
    }
}
