using System.Globalization;
using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>What is wrong with the balancing itself: rounds that fail, shards that go to and fro, forecasts that do not
/// hold, moves that were not worth it. Each says what to do about it.</summary>
internal static class BalancingAlerts
{
    private const string Warning = "warning";

    /// <param name="reading">The cluster's state.</param>
    /// <param name="round">The controller's last round; null elsewhere, where forecasts are not looked at.</param>
    public static IEnumerable<AlertView> Of(ClusterReading reading, ControllerRound? round)
    {
        if (reading.RoundFailures.AreRepeated)
            yield return OfFailedRounds(reading.RoundFailures, reading.NameOf(reading.SelfNode));
        foreach (var shard in ThrashRule.Find(MovesOf(reading.View), reading.UnixMs))
            yield return OfThrash(shard);
        var tally = OutcomeTally.Of(JudgedOf(reading.View));
        if (tally.FailsOften)
            yield return OfFailures(tally);
        if (tally.IsNeededTooRarely)
            yield return OfNeedless(tally);
        if (round is not null && OfCoverage(round) is { } alert)
            yield return alert;
    }

    /// <summary>Moves of the balancer; what operators move to and fro is their business.</summary>
    private static IEnumerable<FinishedMove> MovesOf(MetaView view) =>
        MoveRecords.Finished(view).Where(move => move.Cause is not null);

    /// <summary>A swap counts once.</summary>
    private static IEnumerable<JudgedMove> JudgedOf(MetaView view) => view.Recommendations
        .Where(record => record is { Outcome: not null, Expected: not null } && !RecommendationRules.IsReturn(record))
        .OrderBy(record => record.EndedMs)
        .Select(record => new JudgedMove(record.Outcome!.Help, record.Expected!.Source.ChanceWithout));

    private static AlertView OfFailedRounds(RoundFailures failures, string controller) => New("balancerFailing",
        $"{failures.Count} balancing rounds have failed, so shards may not be moved, repaired or split: check the log "
        + $"of {controller}. The latest error was {failures.Cause}") with
    {
        Severity = "error",
        Value = failures.Count,
        Limit = RoundFailures.RepeatedMin,
    };

    private static AlertView OfThrash(ShardThrash shard)
    {
        var isMoves = shard.Moves > ThrashRule.MovesMax;
        return New("thrash", $"shard {shard.Shard} was moved {shard.Moves} times within an hour, and {shard.Reversals} "
            + "of those moves reversed an earlier one: raise limits.cooldownSeconds, limits.leaderCooldownSeconds or "
            + "limits.reversalCooldowns in the policy, or pin the shard until its load settles") with
        {
            Shard = shard.Shard.Value,
            Value = isMoves ? shard.Moves : shard.Reversals,
            Limit = isMoves ? ThrashRule.MovesMax : ThrashRule.ReversalsMax,
        };
    }

    private static AlertView OfFailures(OutcomeTally tally) => New("movesDoNotHelp",
        $"{tally.Failed} of the last {tally.Judged} evaluated moves did not help: check `ctl outcomes` and `ctl why`. "
        + "If destinations become overloaded, lower triggers.threshold. If sources stay overloaded, add a node. To "
        + "review moves before they start, set execution to approve") with
    {
        Value = tally.FailedShare,
        Limit = OutcomeTally.FailedShareMax,
    };

    private static AlertView OfNeedless(OutcomeTally tally) => New("movesNotNeeded",
        $"only {tally.Helped + tally.Failed} of the last {tally.Judged} evaluated moves were needed, although the "
        + $"forecasts predicted {Number(tally.NeededPromised)}: too many forecast overloads do not occur; raise "
        + "weights.cost in the policy") with
    {
        Value = tally.Helped + tally.Failed,
        Limit = tally.NeededMin,
    };

    private static AlertView? OfCoverage(ControllerRound round)
    {
        var found = CoverageRule.Of(round.Forecasts.Series, round.Snapshot.Policy.Triggers.TrustQuantile);
        if (found is not { IsTooLow: true })
            return null;
        return New("forecastError", $"the forecast range should cover {Words.Percent(found.Level)} of actual values "
            + $"but covers {Words.Percent(found.Share)}, and only {Words.Percent(found.WorstShare)} for shard "
            + $"{found.Worst}: overloads may occur without warning; lower triggers.threshold in the policy for now, "
            + "and describe known load changes with profiles") with
        {
            Value = found.Share,
            Limit = found.Level - CoverageRule.ShortfallMax,
        };
    }

    private static AlertView New(string kind, string text) =>
        new() { Kind = kind, Severity = Warning, Text = text, SinceUnixMs = 0 };

    private static string Number(double value) => value.ToString("0.#", CultureInfo.InvariantCulture);
}
