using ShardStore.Cli.Ctl;
using Spectre.Console;

namespace ShardStore.Cli.Tools.Demo;

/// <summary>The report for people: both runs side by side, as pictures and as figures.</summary>
internal static class DemoScreen
{
    /// <summary>The width in a pipe, whose output tends to end up in a pager or a bug report.</summary>
    public const int PipeColumns = 80;

    private const int GapColumns = 3;

    public static void Draw(DemoReport report, TextWriter output, bool isTerminal)
    {
        var screen = Screen.Open(output, isTerminal);
        if (!isTerminal)
            screen.Profile.Width = PipeColumns;
        screen.WriteLine();
        foreach (var line in DemoText.Head(report))
            screen.Say(line);
        screen.WriteLine();
        DrawCharts(report, screen);
        screen.WriteLine();
        screen.Write(Figures(report));
        screen.WriteLine();
        foreach (var run in new[] { report.Reactive, report.Predictive })
        {
            foreach (var line in DemoText.Moves(run))
                screen.Say(line);
        }
        screen.WriteLine();
        foreach (var line in DemoText.Notes(report))
            screen.Say(line);
        var colour = report.LessTimeOver && report.IsComparable ? "green" : "yellow";
        foreach (var line in WordWrap.Lines(report.Verdict, screen.Profile.Width))
            screen.MarkupLine($"[bold {colour}]{Markup.Escape(line)}[/]");
    }

    private static void DrawCharts(DemoReport report, IAnsiConsole screen)
    {
        var reactive = new DemoChart(report, report.Reactive).Lines();
        var predictive = new DemoChart(report, report.Predictive).Lines();
        if (screen.Profile.Width >= (2 * DemoChart.Width) + GapColumns)
        {
            foreach (var (left, right) in reactive.Zip(predictive))
                screen.MarkupLine(left + new string(' ', GapColumns) + right);
            return;
        }
        foreach (var line in reactive.Append("").Concat(predictive))
            screen.MarkupLine(line);
    }

    private static FittedTable Figures(DemoReport report)
    {
        var table = Screen.Table("", "reactive>", "predictive>");
        foreach (var (name, figure) in DemoText.Figures(report))
            table.Row(Screen.Text(name), Screen.Text(figure(report.Reactive)), Screen.Text(figure(report.Predictive)));
        return table;
    }
}
