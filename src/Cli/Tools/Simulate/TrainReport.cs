using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ShardStore.Balancer;
using ShardStore.Balancer.Simulation;
using ShardStore.Cli.Ctl;
using ShardStore.Cli.Tools.Evaluate;
using Spectre.Console;
using static System.FormattableString;

namespace ShardStore.Cli.Tools.Simulate;

/// <summary>Reports the measured points of the agent, of the untuned planner and of the best fixed setting.</summary>
internal sealed class TrainReport(
    IReadOnlyList<LearningTrial> trials, IReadOnlyList<string> leftOut, IReadOnlyList<string> notes)
{
    private string Summary => $"{trials.DistinctBy(trial => trial.Load).Count()} loads, {trials.Count} runs; "
        + $"in longer runs, the first {LearningTrial.LearningDays} days are not scored";

    public static string Word(HiddenKind kind) => JsonNamingPolicy.KebabCaseLower.ConvertName(kind.ToString());

    public void Print(TextWriter output)
    {
        foreach (var line in notes.Concat(leftOut.Select(reason => "left out: " + reason)).Append(Summary))
            output.WriteLine(line);
        var table = new FittedTable(
            ["load", "policy", "hidden", "untuned points>", "best fixed>", "learned>", "suspensions>"])
        {
            Keys = 3,
        };
        var totals = trials.GroupBy(trial => (Load: StrategyScores.AllTraces, trial.Policy, trial.Hidden));
        foreach (var runs in trials.GroupBy(trial => (trial.Load, trial.Policy, trial.Hidden)).Concat(totals))
        {
            double[] sums =
            [
                runs.Sum(run => run.Untuned.Points), runs.Sum(run => run.Best.Points), runs.Sum(run => run.Points),
                runs.Sum(run => run.State.Guard.Falls),
            ];
            table.Row(
            [
                Screen.Text(runs.Key.Load), Screen.Text(runs.Key.Policy), Screen.Text(Word(runs.Key.Hidden)),
                .. sums.Select(sum => Screen.Text(sum.ToString("F0", CultureInfo.InvariantCulture))),
            ]);
        }
        Screen.Open(output, output == Console.Out && !Console.IsOutputRedirected).Write(table);
    }

    public string Json() => new JsonObject
    {
        ["training"] = Summary,
        ["left_out"] = new JsonArray([.. leftOut.Select(reason => JsonValue.Create(reason))]),
        ["notes"] = new JsonArray([.. notes.Select(note => JsonValue.Create(note))]),
        ["results"] = new JsonArray([.. trials.Select(Result)]),
    }.ToJsonString(IndentedJson.Options);

    private static JsonObject Result(LearningTrial trial)
    {
        var arms = new JsonObject();
        foreach (var run in trial.Fixed)
            arms[NameOf(run.Setting)] = EvaluateJson.Number(run.Points);
        return new JsonObject
        {
            ["load"] = trial.Load,
            ["policy"] = trial.Policy,
            ["seed"] = trial.Seed,
            ["hidden"] = Word(trial.Hidden),
            ["arms"] = arms,
            ["learned"] = EvaluateJson.Number(trial.Points),
            ["falls"] = trial.State.Guard.Falls,
            ["true_knee"] = EvaluateJson.Number(trial.Truth.Knee),
            ["learned_knee"] = trial.State.Belief.Knee(),
            ["learned_setting"] = NameOf(trial.State.Choice),
            ["days"] = new JsonObject
            {
                ["own"] = Numbers(trial.Untuned.Days),
                ["best"] = Numbers(trial.Best.Days),
                ["learned"] = Numbers(trial.Days),
            },
        };
    }

    private static JsonArray Numbers(IEnumerable<double> values) =>
        new([.. values.Select(value => EvaluateJson.Number(value))]);

    private static string NameOf(TuningKnobs setting) => setting == TuningKnobs.Neutral ? "own"
        : (setting.CpuThreshold is { } threshold ? Invariant($"threshold {threshold:0.###}, ") : "")
            + Invariant($"prices {setting.TransferPrice}/{setting.CopyPrice}");
}
