using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Why a migration was made and what came of it, in sentences.</summary>
internal static class WhyMigration
{
    public static IEnumerable<string> Sentences(ClusterReading reading, MigrationRecord migration)
    {
        yield return Deed(reading, migration);
        var record = reading.View.Recommendations.FirstOrDefault(record => record.Id == migration.Recommendation);
        yield return Cause(migration, record, reading.Names.In(migration.Reason));
        if (record?.Expected is { } expected)
        {
            if (!record.Cause.IsForPlacement())
                yield return Forecast(reading, record, expected);
            if (Phrases.Rejected(RecommendationViews.Rejected(reading, record)) is { } rejected)
                yield return rejected;
        }
        if (record is { State: RecommendationState.Done, Expected: { } planned })
        {
            yield return $"It was expected to send {Phrases.Bytes(planned.WireBytes)} and take "
                + $"{Phrases.Duration(planned.Seconds)}; it sent {Phrases.Bytes(record.Bytes)} and took "
                + $"{Phrases.Duration(OutcomeViews.SecondsOf(record))}.";
            yield return Verdict(reading, record, planned);
        }
    }

    private static string Deed(ClusterReading reading, MigrationRecord migration)
    {
        var action = MovePhrases.Action(reading, migration.Kind, migration.Shard, migration.From, migration.To);
        var state = migration.Stage switch
        {
            MigrationStage.Done => $"It finished at {Phrases.Time(migration.EndedMs)}",
            MigrationStage.Failed =>
                $"It failed at {Phrases.Time(migration.EndedMs)}: {reading.Names.In(migration.Error)}",
            var stage => $"It has been in the stage {stage} since {Phrases.Time(migration.StageSinceMs)}",
        };
        return $"Migration m{migration.Id} was started at {Phrases.Time(migration.StartedMs)} to {action}. {state}.";
    }

    private static string Cause(MigrationRecord migration, RecommendationRecord? record, string reason)
    {
        if (migration.PolicyVersion is not { } version)
            return "An operator requested it, so its effect is not compared with a forecast.";
        if (record is null)
            return $"The balancer proposed it under policy version {version}: {reason}";
        var approved = record.ApprovedUntilMs > 0 ? ", and an operator approved it" : "";
        return $"The {record.Strategy} balancer proposed it under policy version {version} (recommendation "
            + $"{record.Id}){approved}: {reason}";
    }

    private static string Forecast(ClusterReading reading, RecommendationRecord record, MoveExpectation expected)
    {
        var (source, target) = (expected.Source, expected.Target);
        var move = RecommendationRules.Relieving(record);
        var due = expected.BreachMs is { } breach ? $", due at {Phrases.Time(breach)}" : "";
        return $"{Basis(record, expected)}: without the move, {reading.NameOf(move.From)} would peak at "
            + $"{Words.Percent(source.PeakWithout)} of its {expected.Resource.Words()} (chance of exceeding "
            + $"{Words.Percent(expected.Threshold)}: {Words.Chance(source.ChanceWithout)}{due}), "
            + $"and with the move at {Words.Percent(source.PeakWith)} ({Words.Chance(source.ChanceWith)}). "
            + $"{reading.NameOf(move.To)} would peak at {Words.Percent(target.PeakWithout)} without the move and at "
            + $"{Words.Percent(target.PeakWith)} with it.";
    }

    private static string Basis(RecommendationRecord record, MoveExpectation expected)
    {
        var at = Phrases.Time(expected.DecidedMs);
        if (record.Strategy == "reactive")
            return $"The load measured at {at}, assumed to stay constant";
        var by = record.ForecastMethod.Length > 0 ? $" (method for the shard: {record.ForecastMethod})" : "";
        return $"The forecast of {at}{by}, up to {Phrases.Time(expected.HorizonMs)}";
    }

    private static string Verdict(ClusterReading reading, RecommendationRecord record, MoveExpectation expected)
    {
        var window = OutcomeWatch.WindowOf(record, reading.View);
        var move = RecommendationRules.Relieving(record);
        var help = OutcomeViews.VerdictOf(record);
        var verdict = OutcomeTexts.Verdict(help);
        var sentence = char.ToUpperInvariant(verdict[0]) + verdict[1..];
        if (help == MoveHelp.CannotTellYet)
            return $"{sentence}: it is evaluated from {Phrases.Time(window.FromMs)} to "
                + $"{Phrases.Time(window.ToMs)}.";
        if (OutcomeViews.Measured(record) is not { } came)
            return $"{sentence}.";
        return $"{sentence}: from {Phrases.Time(came.FromMs)} to {Phrases.Time(came.ToMs)} "
            + $"{reading.NameOf(move.From)} peaked at {Words.Percent(came.SourcePeak)} and was over "
            + $"{Words.Percent(expected.Threshold)} for {Phrases.Duration(came.SourceSecondsOver)}; without the "
            + $"move, that would have been {Words.Percent(came.SourcePeakWithout)} and "
            + $"{Phrases.Duration(came.SourceSecondsOverWithout)}. {reading.NameOf(move.To)} peaked at "
            + $"{Words.Percent(came.TargetPeak)}, and the move put it over the limit for "
            + $"{Phrases.Duration(came.TargetSecondsOverAdded)}.";
    }
}
