using System.Text.Json.Nodes;
using ShardStore.Balancer.Capacity;
using ShardStore.Balancer.Simulation;
using ShardStore.Node.Interfaces.Admin;
using Spectre.Console;

namespace ShardStore.Cli.Ctl.Plan;

/// <summary>A plan for people and for programs.</summary>
internal static class PlanViews
{
    private const double Gibibyte = 1 << 30;

    /// <param name="outcome">Of the days to come.</param>
    /// <param name="outlook">What the cluster says of the next hour, if anything.</param>
    /// <param name="output">Where to.</param>
    public static void Print(CapacityOutcome outcome, string? outlook, TextWriter output)
    {
        var screen = Screen.Open(output, output == Console.Out && !Console.IsOutputRedirected);
        if (outlook is not null)
            screen.Say(outlook);
        foreach (var sentence in CapacityAdvice.Of(outcome))
            screen.Say(sentence);
        screen.WriteLine();
        var table = Screen.Table(
            "", "nodes>", "peak>", "breach s/day>", "moves>", "transfers>", "GiB moved>", "node h>");
        foreach (var (name, made) in Cases(outcome))
        {
            table.Row(
                Screen.Text(name), Screen.Text($"{made.Nodes}"), Screen.Text(Quantity.Share(made.Score.UtilizationMax)),
                Screen.Text(Quantity.Number(made.BreachSecondsPerDay)), Screen.Text($"{made.Score.Moves}"),
                Screen.Text($"{made.Score.LeaderTransfers}"),
                Screen.Text(Quantity.Number(made.Score.BytesMoved / Gibibyte)),
                Screen.Text(Quantity.Number(made.Score.NodeHours)));
        }
        screen.Write(table);
    }

    public static string Json(CapacityOutcome outcome, string? outlook)
    {
        var document = new JsonObject
        {
            ["outlook"] = outlook,
            ["startUnixMs"] = outcome.StartMs,
            ["days"] = outcome.Now.Days,
            ["repeatedDays"] = outcome.RepeatedDays,
            ["growthPercentPerDay"] = 100 * outcome.GrowthPerDay,
            ["addedNodes"] = outcome.Change.AddedNodes,
            ["drained"] = outcome.Change.Drained.IsNone ? null : outcome.DrainedName,
            ["otherPolicy"] = outcome.Change.Policy is not null,
            ["sentences"] = new JsonArray([.. CapacityAdvice.Of(outcome).Select(line => JsonValue.Create(line))]),
            ["cases"] = new JsonArray([.. Cases(outcome).Select(one => Case(one.Name, one.Case, outcome.StartMs))]),
        };
        return document.ToJsonString(IndentedJson.Options);
    }

    private static (string Name, CapacityCase Case)[] Cases(CapacityOutcome outcome) =>
        [("nothing moved", outcome.Unmoved), ("now", outcome.Now), ("what if", outcome.WhatIf)];

    private static JsonNode Case(string name, CapacityCase made, long startMs) => new JsonObject
    {
        ["case"] = name,
        ["nodes"] = made.Nodes,
        ["mode"] = Words.Camel(made.Mode.ToString()),
        ["threshold"] = made.Threshold,
        ["peakUtilization"] = made.Score.UtilizationMax,
        ["breachSecondsPerDay"] = made.BreachSecondsPerDay,
        ["moves"] = made.Score.Moves,
        ["leaderTransfers"] = made.Score.LeaderTransfers,
        ["bytesMoved"] = made.Score.BytesMoved,
        ["nodeHours"] = made.Score.NodeHours,
        ["fullFromUnixMs"] = made.FullMs,
        ["missingNodes"] = made.MissingNodes,
        ["scarcestResource"] = Words.Of(made.Scarcest.Resource),
        ["resources"] = new JsonArray([.. made.Resources.Select(Resource)]),
        ["byNode"] = new JsonArray([.. made.NodeScores.Select(
            (node, place) => Node(made.Names[place], node, startMs))]),
    };

    private static JsonNode Resource(ResourcePlan plan) => new JsonObject
    {
        ["resource"] = Words.Of(plan.Resource),
        ["peakShare"] = plan.PeakShare,
        ["fullFromUnixMs"] = plan.FullMs,
        ["missingNodes"] = plan.MissingNodes,
    };

    private static JsonNode Node(string name, NodeScore node, long startMs) => new JsonObject
    {
        ["node"] = name,
        ["peakUtilization"] = node.UtilizationMax,
        ["breachSeconds"] = node.BreachSeconds,
        ["overFromUnixMs"] = node.LastingBreachSeconds is { } seconds ? startMs + (long)(1000 * seconds) : null,
        ["serviceSeconds"] = node.ServiceSeconds,
    };
}
