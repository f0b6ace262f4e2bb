using System.Text.Json;
using System.Text.Json.Nodes;
using ShardStore.Balancer;
using ShardStore.Balancer.Simulation;
using ShardStore.Cli.Ctl;
using ShardStore.Cli.Tools.Evaluate;

namespace ShardStore.Cli.Tools.Simulate;

/// <summary>The scorecard as one JSON document.</summary>
internal static class SimulateJson
{
    public static string Of(SimulateOutcome outcome, SimulateOptions options)
    {
        var medians = StrategyScores.Medians(outcome.Results);
        var figures = SimulateFigure.Shown(options.Policy);
        var document = new JsonObject
        {
            ["replicas"] = options.Rules.Replicas,
            ["zones"] = options.Rules.Zones,
            ["without"] = Texts(options.Parts.Without.Select(part => JsonValue.Create(Word(part)))),
            ["load"] = options.Rules.Load,
            ["peak_load"] = options.Rules.PeakLoad,
            ["threshold"] = options.Policy.Triggers.Threshold,
            ["shard_mb"] = options.Rules.ShardBytes / 1e6,
            ["tick_s"] = options.TickSeconds,
            ["forecasters"] = options.Forecasters.ToString().ToLowerInvariant(),
            ["seeds"] = Texts(options.Seeds.Select(seed => JsonValue.Create(seed))),
            ["notes"] = Texts(outcome.Notes.Select(note => JsonValue.Create(note))),
            ["left_out"] = Texts(outcome.LeftOut.Select(reason => JsonValue.Create(reason))),
            ["results"] = new JsonArray([.. outcome.Results.Select(result => Result(result, figures))]),
            ["medians"] = new JsonArray([.. medians.Select(scores => Scores(scores, figures))]),
            ["totals"] = new JsonArray([.. StrategyScores.Totals(medians).Select(scores => Scores(scores, figures))]),
        };
        return document.ToJsonString(IndentedJson.Options);
    }

    public static string Word(SimulatedStrategy strategy) => strategy.ToString().ToLowerInvariant();

    public static string Word(PredictivePart part) => JsonNamingPolicy.KebabCaseLower.ConvertName(part.ToString());

    private static JsonArray Texts(IEnumerable<JsonNode?> values) => new([.. values]);

    private static JsonObject Result(NamedResult named, IReadOnlyList<SimulateFigure> figures)
    {
        var json = new JsonObject
        {
            ["trace"] = named.Trace,
            ["strategy"] = Word(named.Result.Strategy),
            ["seed"] = named.Seed,
            ["nodes"] = named.Result.Nodes.Count,
        };
        foreach (var figure in figures)
            json[figure.Name] = EvaluateJson.Number(figure.Of(named.Result.Score));
        return json;
    }

    private static JsonObject Scores(StrategyScores scores, IReadOnlyList<SimulateFigure> figures)
    {
        var json = new JsonObject { ["trace"] = scores.Trace, ["strategy"] = Word(scores.Strategy) };
        for (var i = 0; i < figures.Count; i++)
            json[figures[i].Name] = EvaluateJson.Number(scores.Figures[i]);
        return json;
    }
}
