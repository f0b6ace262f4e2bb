using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Scenarios.Compare;

/// <summary>A run second by second, from the limit on, as the nodes lived through it: what was asked of them, what
/// they took, what the controller expected, and what moved. It answers why a balancer came in time or late, and who
/// was given too much.</summary>
/// <param name="plan">What was replayed.</param>
/// <param name="replayAtS">When the replay began. Unit: Unix seconds.</param>
internal sealed class RunTimeline(ComparePlan plan, long replayAtS)
{
    public required NodeUse Use { get; init; }
    public required HeldSeconds Held { get; init; }
    public required OutlookLog Outlooks { get; init; }

    /// <summary>Those that a policy called for.</summary>
    public required IReadOnlyList<MigrationView> Moves { get; init; }

    public IEnumerable<string> Lines()
    {
        var warmUp = (int)plan.Script.WarmUpSeconds;
        yield return "    % of capacity. asked: of the shards that the node leads now; held: of the periods, by the "
            + "kernel; said: by the controller, now and at its peak, then the chance of passing the threshold";
        yield return "    second" + string.Concat(Enumerable.Range(1, plan.Script.Nodes).Select(node =>
            $" | {(node == plan.Script.HotNode ? "*" : " ")}n{node} asked CPU held     said")) + " | moves";
        for (var second = -warmUp; second < plan.Script.ReplaySeconds; second++)
            yield return Line(second);
        yield return $"    of s{plan.Script.HotShard}, the hot shard, it said";
        foreach (var line in Reasons())
            yield return line;
    }

    /// <summary>Each with the second from which on it was given; figures alone make no other reason.</summary>
    private IEnumerable<string> Reasons()
    {
        var last = "";
        for (var second = 0; second < plan.Script.ReplaySeconds; second++)
        {
            if (Outlooks.ReasonAt(replayAtS + second) is not { } reason)
                continue;
            var words = string.Concat(reason.Where(letter => !char.IsDigit(letter)));
            if (words != last)
                yield return $"    {second,6}  {reason}";
            last = words;
        }
    }

    private string Line(int second)
    {
        var at = replayAtS + second;
        var moves = Moves.Where(move => move.StartedUnixMs / 1000 == at)
            .Select(move => $"s{move.Shard} {move.From}>{move.To}");
        var nodes = Enumerable.Range(1, plan.Script.Nodes).Select(node => Cell(node, at, plan.ReplayAt + second + 0.5));
        return $"    {second,6} | {string.Join(" | ", nodes)} | {string.Join(", ", moves)}";
    }

    private string Cell(int node, long at, double middle)
    {
        var said = Outlooks.At($"n{node}", at);
        return $"{Percent(plan.LeadingShare(ShardsLedAt(node, at), middle)),9}{Percent(Use.Of(node, at)),4}"
            + $"{Percent(Held.At(node, at)),5} {Percent(said?.Current),4}{Percent(said?.Median.Max()),4}"
            + $"{Percent(said?.OverloadProbability),4}";
    }

    private IEnumerable<int> ShardsLedAt(int node, long second)
    {
        for (var shard = 1; shard <= plan.Script.Shards; shard++)
        {
            var leader = $"n{plan.Script.LeaderOf(shard)}";
            // A replica that only follows moves without the leadership.
            foreach (var move in Moves.Where(move => move.Shard == shard && move.Stage == CompareRun.Done
                && move.EndedUnixMs / 1000 <= second).OrderBy(move => move.EndedUnixMs))
            {
                leader = move.From == leader ? move.To : leader;
            }
            if (leader == $"n{node}")
                yield return shard;
        }
    }

    private static string Percent(double? share) =>
        share is { } known ? FormattableString.Invariant($"{100 * known:0}") : "-";
}
