using System.Text.Json.Nodes;

namespace ShardStore.Balancer.Tests;

/// <summary>Draws any policy that an operator can set. Its numbers come from the table of allowed ranges, so a new
/// setting is covered as soon as it has a range.</summary>
internal static class ArbitraryPolicy
{
    private static readonly string s_default = PolicyDocument.Write(BalancingPolicy.Default);

    public static BalancingPolicy Draw(ArbitraryValues draw, int shards)
    {
        var policy = Numbers(draw) with
        {
            Mode = draw.OneIn(3) ? draw.Any<BalancerMode>() : BalancerMode.Predictive,
            Execution = draw.OneIn(2) ? draw.Any<ExecutionMode>() : ExecutionMode.Automatic,
            Learning = draw.Any<LearningMode>(),
            Splits = draw.OneOf<SplitMode?>(null, draw.Any<SplitMode>(), SplitMode.Automatic),
            PinnedShards = [.. Enumerable.Range(1, shards + 1).Where(_ => draw.OneIn(15))],
            QuietHours = draw.OneIn(4) ? [Window(), Window()] : [],
        };
        return new TuningKnobs(draw.Share(), draw.Amount(1, 100), draw.Amount(1, 100)).Apply(policy);

        QuietWindow Window() => new((int)(1439 * draw.Share()), (int)(1439 * draw.Share()));
    }

    private static BalancingPolicy Numbers(ArbitraryValues draw)
    {
        var (document, changesOneIn) = (JsonNode.Parse(s_default)!, draw.OneOf(2, 8, 30));
        foreach (var range in PolicyChecks.Numbers.Where(_ => draw.OneIn(changesOneIn)))
        {
            var (path, value) = (range.Path.Split('.'), double.Lerp(range.Min, range.Max, Math.Pow(draw.Share(), 2)));
            var isWhole = range.Unit is "samples" or "moves" or "transfers" or "rows" or "nodes";
            var section = path[1..^1].Aggregate(document, (parent, name) => parent[name] ??= new JsonObject());
            section[path[^1]] = isWhole ? Math.Round(value) : value;
        }
        try
        {
            return PolicyDocument.Parse(document.ToJsonString());
        }
        catch (PolicyException contradiction)
            when (contradiction.Path is "$.triggers.trustQuantile" or "$.scaling.maxNodes")
        {
            return Numbers(draw);
        }
    }
}
