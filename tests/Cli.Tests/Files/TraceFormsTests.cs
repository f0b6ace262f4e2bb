using System.Globalization;
using System.Text;
using ShardStore.Cli.Files;

namespace ShardStore.Cli.Tests.Files;

/// <summary>One trace as editors, spreadsheets, databases and dashboards save it: the same figures, or a refusal that
/// names the cause.</summary>
public sealed class TraceFormsTests : IDisposable
{
    private const long StartS = 1_767_571_200;

    private static readonly double[] s_first = [1200.5, 1300.25, 1400.5, 1500.75];
    private static readonly double[] s_second = [30, 31, 32, 1033];

    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    private static readonly string s_clean = Rows(",", at => $"{at}", "0.##");

    public static TheoryData<string, byte[]> Same => new()
    {
        { "clean", Bytes(s_clean) },
        { "byte-order mark", [0xEF, 0xBB, 0xBF, .. Bytes(s_clean)] },
        { "UTF-16 with mark", [0xFF, 0xFE, .. Encoding.Unicode.GetBytes(s_clean)] },
        { "UTF-16, big end first", [0xFE, 0xFF, .. Encoding.BigEndianUnicode.GetBytes(s_clean)] },
        { "UTF-16 without mark", Encoding.Unicode.GetBytes(s_clean) },
        { "Windows-1252 title", Encoding.Latin1.GetBytes("Last für Zürich\n" + s_clean) },
        { "Windows line ends", Bytes(s_clean.Replace("\n", "\r\n")) },
        { "old Mac line ends", Bytes(s_clean.Replace('\n', '\r')) },
        { "no last line end", Bytes(s_clean.TrimEnd('\n')) },
        { "blank lines", Bytes(s_clean.Replace("\n", "\n\n") + "\n  \n") },
        { "semicolons", Bytes(s_clean.Replace(',', ';')) },
        { "tabs", Bytes(s_clean.Replace(',', '\t')) },
        { "bars", Bytes(s_clean.Replace(',', '|')) },
        { "spaces behind commas", Bytes(s_clean.Replace(",", ", ")) },
        { "quotes", Bytes('"' + s_clean.TrimEnd('\n').Replace(",", "\",\"").Replace("\n", "\"\n\"") + "\"\n") },
        { "separator named for Excel", Bytes("sep=;\n" + s_clean.Replace(',', ';')) },
        { "separators at the ends", Bytes(s_clean.Replace("\n", ",,\n")) },
        { "rows of separators", Bytes(s_clean + ",,\n,,\n") },
        { "decimal commas", Bytes(Rows(";", at => $"{at}", "0.##").Replace('.', ',')) },
        { "decimal commas in quotes", Bytes(Rows(",", at => $"{at}", "'\"'0.00'\"'").Replace('.', ',')) },
        { "thousands, English", Bytes(Rows(",", at => $"{at}", "'\"'#,0.##'\"'")) },
        { "thousands, German", Bytes(German(Rows(";", at => $"{at}", "#,0.##"))) },
        { "thousands, French", Bytes(German(Rows(";", at => $"{at}", "#,0.##")).Replace('.', '\u202F')) },
        { "thousands, Swiss", Bytes(Rows(";", at => $"{at}", "#,0.##").Replace(',', '\'')) },
        { "exponents", Bytes(Rows(",", at => $"{at}", "0.#######E+00")) },
        { "names in capitals", Bytes(s_clean.Replace("timestamp", "Timestamp")) },
        { "another name of the time", Bytes(s_clean.Replace("timestamp", "Date Time")) },
        { "a zone behind the name of the time", Bytes(s_clean.Replace("timestamp", "Time_Stamp (UTC)")) },
        { "the time last", Bytes(Swapped()) },
        { "a title above", Bytes("Load of June,,\n,,\n" + s_clean) },
        { "the day of the export above", Bytes("Date;05.01.2026\n\n" + s_clean.Replace(',', ';')) },
        { "groups of columns above", Bytes("When,Demand,\n" + s_clean) },
        { "units below the names", Bytes(s_clean.Replace("b\n", "b\ns,ops,ops\n")) },
        { "comments saved by a spreadsheet", Bytes("\"# interval_s: 300\",,\n# it's 5\",,\n" + s_clean) },
        { "a comment between points", Bytes(s_clean.Replace($"\n{StartS + 600}", $"\n# \"noon\n{StartS + 600}")) },
        { "copied with its code fence", Bytes("```csv\n" + s_clean + "```\n") },
        { "remarks", Bytes(s_clean.Replace("b\n", "b,Remarks\n").Replace("30\n", "30,checked\n")
            .Replace("31\n", "31,\n").Replace("32\n", "32,\n").Replace("1033\n", "1033,\n")) },
        { "newest first", Bytes(Reversed()) },
        { "milliseconds", Bytes(Rows(",", at => $"{at}000", "0.##")) },
        { "microseconds", Bytes(Rows(",", at => $"{at}000000", "0.##")) },
        { "nanoseconds", Bytes(Rows(",", at => $"{at}000000000", "0.##")) },
        { "ISO dates", Dated("yyyy-MM-dd'T'HH:mm:ss'Z'") },
        { "ISO dates without zone", Dated("yyyy-MM-dd HH:mm:ss") },
        { "ISO dates with parts of seconds", Dated("yyyy-MM-dd'T'HH:mm:ss.ffffff'+00:00'") },
        { "ISO dates without marks", Dated("yyyyMMdd'T'HHmmss'Z'") },
        { "day and hour in two columns", Bytes(Rows(",", at => Date(at, "yyyy-MM-dd','HH:mm:ss"), "0.##")
            .Replace("timestamp", "Date,Time")) },
        { "dates as digits", Dated("yyyyMMddHHmm") },
        { "dates in UTC", Dated("yyyy-MM-dd HH:mm:ss 'UTC'") },
        { "dates of databases", Dated("yyyy/MM/dd HH:mm") },
        { "German dates", Dated("dd.MM.yyyy HH:mm") },
        { "German dates with two digits", Dated("dd.MM.yy HH:mm") },
        { "dates with months' names", Dated("dd-MMM-yyyy HH:mm:ss") },
        { "dates of logs", Dated("'\"'ddd, dd MMM yyyy HH:mm:ss 'GMT\"'") },
        { "dates of an hour east", Bytes(Rows(",", at => Date(at + 3600, "yyyy-MM-dd'T'HH:mm:ss'+01:00'"), "0.##")) },
        { "local dates with their zone", Bytes("# time_zone: Europe/Berlin\n"
            + Rows(",", at => Date(at + 3600, "dd.MM.yyyy HH:mm"), "0.##")) },
    };

    [Theory]
    [MemberData(nameof(Same))]
    public void A_form_gives_the_same_figures(string form, byte[] content)
    {
        File.WriteAllBytes(_path, content);
        var trace = TraceFile.Load(_path);
        Assert.True(trace.TimesS.SequenceEqual([StartS, StartS + 300, StartS + 600, StartS + 900]),
            $"{form}: {string.Join(' ', trace.TimesS)}");
        Assert.Equal(["a", "b"], trace.Columns);
        Assert.Equal(s_first, trace.Values[0]);
        Assert.Equal(s_second, trace.Values[1]);
    }

    public static TheoryData<string, string, string> Refused => new()
    {
        { "empty", "", "line 1 is the end of the file; no column names were found" },
        { "names alone", "timestamp,a\n", "is the end of the file, after 0 points" },
        { "no names", "0,1\n300,2\n", "line 1 is '0,1'; column names are needed, such as 'timestamp,value'" },
        { "a zip or spreadsheet", "PK\u0003\u0004", "is a spreadsheet or an archive, not text; save it as CSV" },
        { "zeros", "time\0,a", "is not text" },
        { "two times", "timestamp,time,a\n1,2,3\n", "line 1 has several time columns, 'timestamp' and 'time'" },
        { "no column of values", "timestamp,note\n0,x\n300,y\n", "has no numeric column besides the time" },
        { "a column without name", "timestamp,a,\n0,1,2\n300,1,2\n", "line 1 has no name for column 3" },
        { "decimal commas between commas", "timestamp,a\n0,1,5\n300,2,5\n", "line 2 has 3 fields; 2 are needed; "
            + "put a number such as 1,5 in quotes" },
        { "a thousand or a fraction", "timestamp;a\n0;1.234\n300;1.235\n", "line 2 has '1.234', which is "
            + "ambiguous; add the first line '# decimal: point' or '# decimal: comma'" },
        { "the same in quotes", "timestamp,a\n0,\"1,234\"\n300,\"1,235\"\n", "line 2 has '1,234', which is" },
        { "both marks", "timestamp;a\n0;1.5\n300;1,5\n", "line 3 column a is '1,5', not a finite number" },
        { "wrong groups", "timestamp;a\n0;1.5\n300;1,50.5\n", "line 3 column a is '1,50.5', not a finite number" },
        { "an error of a spreadsheet", "timestamp,a\n0,1\n300,#DIV/0!\n", "line 3 column a is '#DIV/0!'" },
        { "an empty column", "timestamp,a,b\n0,1,\n300,2,\n", "line 1 names the column b, which has no value" },
        { "a total below", "timestamp,a\n0,1\n300,2\nTotal,3\n", "line 4 column timestamp is 'Total', not a time" },
        { "an open quote", "timestamp,a\n0,\"1\n300,2\n600,3\n", "line 2 has an unclosed quote" },
        { "day or month first", "time,a\n05/01/2026 00:00,1\n05/01/2026 00:05,2\n", "line 2 column time: "
            + "'05/01/2026 00:00' may be 5 January or 1 May; write the year first" },
        { "clock without date", "time,a\n00:05,1\n00:10,2\n", "line 2 column time is '00:05', not a time" },
        { "days of a spreadsheet", "time,a\n46027.00347,1\n46027.00694,2\n", "'46027.00347' is a day number" },
        { "times cut by a spreadsheet", "time,a\n1.76757E+12,1\n1.76757E+12,2\n", "its last digits are lost" },
        { "clocks changed", "time,a\n2026-03-29 01:30,1\n2026-03-29 01:45,2\n2026-03-29 03:00,3\n",
            "line 4 is 4500 s after the previous line; the step is 900 s; if daylight saving time changed here" },
        { "an unknown zone", "# time_zone: Mars\ntime,a\n0,1\n300,2\n", "line 1 time_zone is 'Mars'" },
        { "another step than it says", "# interval_s: 60\ntime,a\n0,1\n300,2\n", "is 300 s after the previous line" },
    };

    [Theory]
    [MemberData(nameof(Refused))]
    public void A_form_that_is_open_or_broken_is_refused_by_its_cause(string form, string content, string cause)
    {
        File.WriteAllBytes(_path, Encoding.Latin1.GetBytes(content));
        var error = Assert.Throws<TraceFormatException>(() => TraceFile.Load(_path));
        Assert.True(error.Message.Contains(cause, StringComparison.Ordinal), $"{form}: {error.Message}");
    }

    [Fact]
    public void Evenly_spaced_days_tell_what_stands_first()
    {
        Assert.Equal(86_400, Parse("time,a\n11/12/2026,1\n12/12/2026,2\n13/12/2026,3\n").TimesS[1]
            - Parse("time,a\n12/11/2026,1\n12/12/2026,2\n12/13/2026,3\n").TimesS[0]);
        Assert.Equal(1_767_225_600, Parse("time,a\n1/1/26 0:00,1\n1/1/26 12:00 PM,2\n1/2/26 0:00,3\n").TimesS[0]);
    }

    [Fact]
    public void An_hour_that_clocks_repeat_is_two_hours()
    {
        var trace = Parse("# time_zone: Europe/Berlin\ntime,a\n25.10.2026 01:00,1\n25.10.2026 02:00,2\n"
            + "25.10.2026 02:00,3\n25.10.2026 03:00,4\n");
        Assert.Equal([0, 3600, 7200, 10_800], trace.TimesS.Select(time => time - trace.TimesS[0]));
    }

    [Fact]
    public void What_is_open_can_be_said_above_the_table()
    {
        Assert.Equal([1234, 1235], Parse("# decimal: comma\ntimestamp;a\n0;1.234\n300;1.235\n").Values[0]);
        Assert.Equal([1.234, 1.235], Parse("# Decimal: point;;\ntimestamp;a\n0;1.234\n300;1.235\n").Values[0]);
    }

    private static TraceFile Parse(string text) => TraceFile.Parse(new StringReader(text), "t.csv");

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static byte[] Dated(string format) => Bytes(Rows(",", at => Date(at, format), "0.##"));

    private static string Date(long unixS, string format) =>
        DateTimeOffset.FromUnixTimeSeconds(unixS).ToString(format, CultureInfo.InvariantCulture);

    private static string German(string text) => text.Replace(',', '!').Replace('.', ',').Replace('!', '.');

    private static string Rows(string separator, Func<long, string> time, string format)
    {
        var text = new StringBuilder($"timestamp{separator}a{separator}b\n");
        for (var i = 0; i < s_first.Length; i++)
        {
            text.AppendJoin(
                separator, time(StartS + (300 * i)), Number(s_first[i], format), Number(s_second[i], format));
            text.Append('\n');
        }
        return text.ToString();
    }

    private static string Number(double value, string format) => value.ToString(format, CultureInfo.InvariantCulture);

    private static string Swapped() =>
        string.Concat(s_clean.TrimEnd('\n').Split('\n').Select(line => line.Split(',')).Select(
            cells => $"{cells[1]},{cells[2]},{cells[0]}\n"));

    private static string Reversed()
    {
        var lines = s_clean.TrimEnd('\n').Split('\n');
        return string.Join('\n', [lines[0], .. lines[1..].Reverse()]);
    }
}
