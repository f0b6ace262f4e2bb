using System.Text.Json;
using System.Text.Json.Serialization;
using ShardStore.Cli.Ctl;
using Spectre.Console;

namespace ShardStore.Cli.Tools.Demo.Scaling;

/// <summary>The members of a cluster, and the mean and highest CPU utilization of those that lead a shard.</summary>
internal sealed record ClusterSecond(int Second, int Nodes, double Utilization, double Busiest);

internal sealed record ScalingDemoRun(IReadOnlyList<ClusterSecond> Seconds, long FailedRequests)
{
    public double MeanNodes => Seconds.Average(second => second.Nodes);

    public int PeakNodes => Seconds.Max(second => second.Nodes);

    /// <summary>The seconds in which the nodes together used more than their capacity.</summary>
    public int SaturatedSeconds => Seconds.Count(second => second.Utilization > 1);
}

/// <summary>The result of `demo --scaling`.</summary>
internal sealed record ScalingDemoReport(
    int DaySeconds, double PeakOpsPerSecond, ScalingDemoRun Reactive, ScalingDemoRun Predictive)
{
    /// <summary>The share of node time that predictive scaling saves, compared with a fixed cluster of its peak
    /// size.</summary>
    public double Saving => 1 - (Predictive.MeanNodes / Predictive.PeakNodes);

    public string Verdict => Saving > 0 && Predictive.SaturatedSeconds < Reactive.SaturatedSeconds
        ? $"Predictive scaling used {Quantity.Share(Saving)} less node time than {Predictive.PeakNodes} fixed nodes. "
            + $"It was over capacity for {Predictive.SaturatedSeconds} s, and reactive scaling for "
            + $"{Reactive.SaturatedSeconds} s."
        : "This run shows no benefit of predictive scaling. Other work on the machine can distort the measured CPU.";

    public string ToJson() => JsonSerializer.Serialize(this, ScalingDemoJson.Default.ScalingDemoReport);

    public void Draw(TextWriter output, bool isTerminal)
    {
        var screen = Screen.Open(output, isTerminal);
        var table = Screen.Table("scaling", "mean nodes>", "peak nodes>", "seconds over capacity>", "failed requests>");
        foreach (var (name, run) in new[] { ("reactive", Reactive), ("predictive", Predictive) })
        {
            double[] figures = [run.MeanNodes, run.PeakNodes, run.SaturatedSeconds, run.FailedRequests];
            table.Row([Screen.Text(name), .. figures.Select(figure => Screen.Text(Quantity.Number(figure)))]);
        }
        screen.Write(table);
        screen.Say(Verdict);
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, WriteIndented = true)]
[JsonSerializable(typeof(ScalingDemoReport))]
internal sealed partial class ScalingDemoJson : JsonSerializerContext;
