using System.Globalization;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;
using static System.FormattableString;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>Draws what the agent that turns the policy's knobs chose, and what came of it.</summary>
internal static class LearningDrawing
{
    public static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var learning = client.Parse(json, AdminJson.Default.LearningView);
        screen.Say(Tell(learning));
        if (learning.Learned is { } learned)
            Draw(learned, screen);
        foreach (var choice in learning.Choices.Reverse())
            screen.Say($"{Quantity.Time(choice.AtUnixMs)}  {choice.Text}");
    }

    private static void Draw(LearnedView learned, IAnsiConsole screen)
    {
        foreach (var sentence in learned.Sentences)
            screen.Say(sentence);
        if (learned.Evidence.Count == 0)
            return;
        var evidence = Table("CPU>", "recent node-seconds>", "degraded>");
        foreach (var (cpu, seconds, degraded) in learned.Evidence)
        {
            evidence.Row(
                [Text(Invariant($"{cpu:P0}")), Text(Invariant($"{seconds:0}")), Text(Invariant($"{degraded:P1}"))]);
        }
        screen.Write(evidence);
    }

    private static string Tell(LearningView learning) => learning.Mode switch
    {
        "off" => "Learning is off: the agent is not used.",
        "shadow" => "The agent is in shadow mode: its choices are shown but not applied.",
        _ => "The agent is live"
            + (learning.CostRatio is { } ratio
                ? $": its cost is an estimated {Change(ratio - 1)} relative to the untuned planner"
                : "")
            + $", and it has been suspended {learning.Falls.ToString(CultureInfo.InvariantCulture)} times.",
    };

    private static string Change(double change) =>
        (100 * change).ToString("+0;-0;0", CultureInfo.InvariantCulture) + " %";
}
