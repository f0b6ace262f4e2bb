using System.Globalization;

namespace ShardStore.Cli.Files;

/// <summary>Makes a trace of a table, or tells all that is wrong with it at once.</summary>
internal sealed class TraceReader(string name, double valueMax)
{
    /// <summary>Bad lines told at once, so that a broken file is not mended line by line.</summary>
    private const int ProblemsMax = 20;

    private const int CellLengthMax = 60;

    private const string Decimal = "decimal";
    private const string Zone = "time_zone";

    /// <summary>What programs write where they have no measurement.</summary>
    private static readonly HashSet<string> s_gaps = new(StringComparer.OrdinalIgnoreCase)
    {
        "", "-", "--", "nan", "-nan", "+nan", "na", "<na>", "n/a", "#n/a", "null", "(null)", "\\N", "nil", "none",
        "missing", "undefined", "no data",
    };

    private readonly Dictionary<string, string> _header = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<(int Line, string What)> _problems = [];
    private TimeZoneInfo? _zone;
    private char? _mark;
    private double? _stepS;

    /// <exception cref="TraceFormatException">It is no trace.</exception>
    public TraceFile Read(string text)
    {
        var lines = text.Split('\n');
        try
        {
            if (Table.Read(lines, OnComment) is { } table)
                return Read(table, lines.Length);
            var first = Array.FindIndex(lines, line => !string.IsNullOrWhiteSpace(line));
            if (first < 0)
                Complain(lines.Length, "is the end of the file; no column names were found");
            else
                Complain(first + 1, $"is '{Brief(lines[first])}'; column names are needed, such as 'timestamp,value'");
        }
        catch (InvalidDataException e)
        {
            throw new TraceFormatException($"trace {name}: {e.Message}", e);
        }
        throw Refusal();
    }

    private TraceFile Read(Table table, int linesCount)
    {
        var timePlace = TimePlace(table);
        var places = ValuePlaces(table, timePlace);
        var rows = table.Rows.Where(row => IsWhole(row, table, places.Append(timePlace).Max())).ToArray();
        var mark = MarkOf(table, rows, places);
        var times = Times(rows, (table.Names[timePlace], timePlace), mark);
        var values = Array.ConvertAll(
            places, place => Array.ConvertAll(rows, row => Value(row, (table.Names[place], place), mark)));
        // What is wrong with a cell would be told again as a gap.
        ThrowIfWrong();
        if (times.Length > 2 && times.Zip(times.Skip(1)).All(pair => pair.Second < pair.First))
        {
            // The newest on top, as logs and dashboards have it.
            Array.Reverse(times);
            Array.Reverse(rows);
            Array.ForEach(values, Array.Reverse);
        }
        var lacksZone = _zone is null && rows.Any(row => CellTime.LacksZone(row.Cells[timePlace]));
        if (times.Length < 2)
        {
            Complain(linesCount, $"is the end of the file, after {times.Length} points; at least 2 are needed");
            throw Refusal();
        }
        var (stepS, steps) = TraceGrid.Of(times, _stepS, lacksZone, (row, what) => Complain(
            rows[row].Line, rows[row].Cells[timePlace].Contains('E')
                ? $"{what}; its last digits are lost, so save the column as whole numbers"
                : what));
        var columns = Array.ConvertAll(places, place => table.Names[place]);
        foreach (var (column, _) in columns.Zip(values).Where(pair => pair.Second.All(double.IsNaN)))
            Complain(table.NamesLine, $"names the column {column}, which has no value in any row");
        ThrowIfWrong();
        var points = Points([.. times.Zip(rows, (time, row) => (time, row.Line))], stepS, steps);
        var measured = Array.ConvertAll(values, column => Spread(column, steps));
        return new TraceFile(_header, columns, points, Array.ConvertAll(measured, TraceGrid.Filled))
        {
            ColumnsLine = table.NamesLine,
            LacksZone = lacksZone,
            Measured = measured,
            Gaps = GapsOf(measured, points),
        };
    }

    /// <summary>A missing row gets the line of the row that follows it.</summary>
    private static (double S, int Line)[] Points((double S, int Line)[] rows, double stepS, int[] steps)
    {
        var points = new (double S, int Line)[steps[^1] + 1];
        for (int step = 0, row = 0; step < points.Length; step++)
        {
            row += steps[row] < step ? 1 : 0;
            points[step] = (rows[row].S - ((steps[row] - step) * stepS), rows[row].Line);
        }
        return points;
    }

    private static double[] Spread(double[] values, int[] steps)
    {
        var spread = new double[steps[^1] + 1];
        Array.Fill(spread, double.NaN);
        for (var row = 0; row < values.Length; row++)
            spread[steps[row]] = values[row];
        return spread;
    }

    private string? GapsOf(double[][] measured, (double S, int Line)[] points)
    {
        var count = measured.Sum(column => column.Count(double.IsNaN));
        if (count == 0)
            return null;
        var first = measured.Select(column => Array.FindIndex(column, double.IsNaN)).Where(step => step >= 0).Min();
        return $"trace {name} has {count} {(count == 1 ? "gap" : "gaps")} in {measured.Length * points.Length} values, "
            + $"the first at line {points[first].Line}";
    }

    private void OnComment(string text, int line)
    {
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        if (colon <= 0)
            return;
        var (field, value) = (text[..colon].Trim(), text[(colon + 1)..].Trim());
        _header[field] = value;
        switch (field.ToLowerInvariant())
        {
            case TraceFile.Interval:
                _stepS = new DecimalMark('.').TryRead(value, out var stepS) && stepS > 0 ? stepS : null;
                if (_stepS is null)
                    Complain(line, $"{field} is '{value}'; a number of seconds above 0 is required");
                break;
            case TraceFile.Season:
                if (!int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var steps) || steps < 1)
                    Complain(line, $"{field} is '{value}'; a whole number of at least 1 is required");
                break;
            case Decimal:
                _mark = value.ToLowerInvariant() switch { "point" => '.', "comma" => ',', _ => null };
                if (_mark is null)
                    Complain(line, $"{field} is '{value}'; use point or comma");
                break;
            case Zone:
                if (!TimeZoneInfo.TryFindSystemTimeZoneById(value, out _zone))
                    Complain(line, $"{field} is '{value}'; use an installed time zone, such as Europe/Berlin");
                break;
        }
    }

    private int TimePlace(Table table)
    {
        if (table.TimePlaces is [var place])
            return place;
        var names = table.TimePlaces.Select(place => $"'{table.Names[place]}'");
        Complain(table.NamesLine, $"has several time columns, {string.Join(" and ", names)}; keep only one");
        throw Refusal();
    }

    /// <summary>Without columns that are empty or hold words alone, such as remarks.</summary>
    private int[] ValuePlaces(Table table, int timePlace)
    {
        var places = new List<int>();
        for (var place = 0; place < table.Names.Length; place++)
        {
            var cells = table.Rows.Select(row => row.Cells.ElementAtOrDefault(place) ?? "");
            if (place == timePlace || IsOfWords(cells))
                continue;
            if (table.Names[place].Length > 0)
                places.Add(place);
            else if (cells.Any(cell => cell.Length > 0))
                Complain(table.NamesLine, $"has no name for column {place + 1}, which has values");
        }
        if (places.Count == 0)
            Complain(table.NamesLine, "has no numeric column besides the time");
        return [.. places];
    }

    private static bool IsOfWords(IEnumerable<string> cells)
    {
        var given = cells.Where(cell => !s_gaps.Contains(cell)).ToArray();
        return given.Length > 0 && Array.TrueForAll(given, cell =>
            char.IsLetter(cell[0]) && !cell.Any(char.IsDigit) && cell.ToLowerInvariant() is not ("inf" or "infinity"));
    }

    /// <summary>A decimal comma makes two cells of one where commas are between columns.</summary>
    private bool IsWhole((int Line, string[] Cells) row, Table table, int lastPlace)
    {
        if (row.Cells.Length > lastPlace && row.Cells.Skip(table.Names.Length).All(cell => cell.Length == 0))
            return true;
        Complain(row.Line, $"has {row.Cells.Length} fields; {table.Names.Length} are needed"
            + (table.Separator == ',' && row.Cells.Length > table.Names.Length
                ? "; put a number such as 1,5 in quotes"
                : ""));
        return false;
    }

    private DecimalMark MarkOf(Table table, (int Line, string[] Cells)[] rows, int[] places)
    {
        if (_mark is { } given)
            return new DecimalMark(given);
        (int Line, string Cell)? open = null;
        foreach (var (line, cells) in rows)
        {
            foreach (var place in places)
            {
                if (DecimalMark.Of(cells[place], out var isOpen) is { } mark)
                    return new DecimalMark(mark);
                // Where commas are between columns, points are in numbers.
                if (isOpen && table.Separator == ',' && cells[place].Contains('.'))
                    return new DecimalMark('.');
                if (isOpen)
                    open ??= (line, cells[place]);
            }
        }
        if (open is { } found)
        {
            Complain(found.Line, $"has '{found.Cell}', which is ambiguous; add the first line "
                + $"'# {Decimal}: point' or '# {Decimal}: comma'");
        }
        return new DecimalMark('.');
    }

    private double[] Times((int Line, string[] Cells)[] rows, (string Name, int Place) column, DecimalMark mark)
    {
        var reading = new TimeColumn(mark, _zone);
        var times = reading.Read(Array.ConvertAll(rows, row => row.Cells[column.Place]));
        if (reading.Problem is { } problem)
            Complain(rows[0].Line, $"column {column.Name}: {problem}");
        for (var i = 0; i < times.Length; i++)
        {
            if (times[i] is null)
                Complain(rows[i].Line, $"column {column.Name} is '{Brief(rows[i].Cells[column.Place])}', not a time");
        }
        return Array.ConvertAll(times, time => time ?? 0);
    }

    private double Value((int Line, string[] Cells) row, (string Name, int Place) column, DecimalMark mark)
    {
        var cell = row.Cells[column.Place];
        if (s_gaps.Contains(cell))
            return double.NaN;
        if (!mark.TryRead(cell, out var value))
            Complain(row.Line, $"column {column.Name} is '{Brief(cell)}', not a finite number");
        else if (value < 0)
            Complain(row.Line, $"column {column.Name} is {cell}; demand cannot be negative");
        else if (value > valueMax)
            Complain(row.Line, $"column {column.Name} is {cell}; at most {valueMax:0E+0} is allowed");
        return value;
    }

    private void Complain(int line, string what) => _problems.Add((line, what));

    private void ThrowIfWrong()
    {
        if (_problems.Count > 0)
            throw Refusal();
    }

    private TraceFormatException Refusal() => new(
        $"trace {name}: "
        + string.Join("; ", _problems.OrderBy(one => one.Line).Take(ProblemsMax)
            .Select(one => $"line {one.Line} {one.What}"))
        + (_problems.Count > ProblemsMax ? $"; and {_problems.Count - ProblemsMax} more" : ""));

    private static string Brief(string cell) =>
        (cell.Length > CellLengthMax ? cell[..CellLengthMax] + "…" : cell).ReplaceLineEndings(" ");
}
