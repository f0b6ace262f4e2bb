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
        screen.Say(learning.Problem is { } problem ? $"The agent cannot be used: {problem}" : Tell(learning));
        if (learning.Learned is { } learned)
            Draw(learned, screen);
        // Only nodes before 1.2.0 report arms and a backtest.
        if (learning.Arms.Count > 0)
        {
            var arms = Table("setting", "15-min intervals>", "expected cost>", "observed cost>");
            foreach (var arm in learning.Arms)
            {
                arms.Row(
                [
                    Text(arm.Name), Text(arm.Intervals.ToString("F1", CultureInfo.InvariantCulture)),
                    Text(Change(arm.Expected)), Text(arm.Seen is { } seen ? Change(seen) : "-"),
                ]);
            }
            screen.Write(arms);
        }
        if (learning.Backtest is { } backtest)
            Draw(backtest, screen);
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

    private static void Draw(LearningBacktestView backtest, IAnsiConsole screen)
    {
        screen.Say($"Cost of other settings in a replay of the days before {Quantity.Time(backtest.AtUnixMs)}:");
        var arms = Table("setting", "cost>", "margin>");
        foreach (var arm in backtest.Arms.OrderBy(arm => arm.Change))
            arms.Row([Text(arm.Name), Text(Change(arm.Change)), Text(Change(arm.Deviation).TrimStart('+'))]);
        screen.Write(arms);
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
