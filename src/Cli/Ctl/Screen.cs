using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>Where tables go: colours and the terminal's width on a terminal, plain and wide in a pipe.</summary>
internal static class Screen
{
    /// <summary>A pipe has no width: wide enough that no line is ever broken.</summary>
    private const int PipeColumns = 1_000_000;

    public static IAnsiConsole Open(TextWriter into, bool isTerminal)
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Out = new AnsiConsoleOutput(into),
            Ansi = isTerminal ? AnsiSupport.Detect : AnsiSupport.No,
            ColorSystem = isTerminal ? ColorSystemSupport.Detect : ColorSystemSupport.NoColors,
            Interactive = InteractionSupport.No,
        });
        if (!isTerminal)
            console.Profile.Width = PipeColumns;
        return console;
    }

    /// <summary>A sentence, broken between words where the screen is too narrow.</summary>
    public static void Say(this IAnsiConsole screen, string text)
    {
        foreach (var line in WordWrap.Lines(text, screen.Profile.Width))
            screen.WriteLine(line);
    }

    public static bool IsPipe(this IAnsiConsole screen) => screen.Profile.Width == PipeColumns;

    public static FittedTable Table(params string[] columns) => new(columns);

    public static Cell Text(string? text, string style = "") => new(text ?? "-", style);
}
