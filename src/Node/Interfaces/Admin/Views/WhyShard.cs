using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Why a shard moves, moved last, or stays, in sentences: from the controller's last round and from what is on
/// record.</summary>
internal sealed class WhyShard(ClusterReading reading, ControllerRound round, ShardEntry shard)
{
    private BalancingPolicy Policy => round.Snapshot.Policy;

    private ShardLoad? Load => round.Snapshot.Shards.FirstOrDefault(load => load.Id.Value == shard.Id);

    public IEnumerable<string> Sentences()
    {
        yield return Place();
        if (Load?.Tenants is { Largest: [_, ..] } mix)
        {
            yield return FormattableString.Invariant(
                $"It serves {TenantMix.Describe(mix.Largest)}, which gives it a weight of {mix.Importance:0.##}.");
        }
        foreach (var sentence in SlowDisks())
            yield return sentence;
        var migrations = reading.View.Migrations.Where(migration => migration.Shard == shard.Id).ToArray();
        if (migrations.LastOrDefault() is { IsOver: false } running)
        {
            foreach (var sentence in WhyMigration.Sentences(reading, running))
                yield return sentence;
        }
        else
        {
            foreach (var sentence in Now())
                yield return sentence;
        }
        yield return Forecast();
        yield return $"This is based on the planning round at {Phrases.Time(round.AtMs)}, under policy version "
            + $"{Policy.Version} (mode {Words.Camel(Policy.Mode.ToString())}, execution "
            + $"{Words.Camel(Policy.Execution.ToString())}).";
        if (migrations.LastOrDefault(migration => migration.IsOver) is { } last)
        {
            yield return "Its last move:";
            foreach (var sentence in WhyMigration.Sentences(reading, last))
                yield return sentence;
        }
    }

    private string Place()
    {
        var copies = string.Join(", ", shard.Replicas.Select(replica => reading.NameOf(replica.Node)));
        var leader = shard.LeaderNode == 0 ? "has no leader" : $"is led by {reading.NameOf(shard.LeaderNode)}";
        var demand = Load is not { } load ? "" : $", and receives {Phrases.Rate(load.Demand.OpsPerSecond)}";
        return $"Shard {shard.Id} {leader}, has replicas on {copies}{demand}.";
    }

    private IEnumerable<string> SlowDisks()
    {
        var voters = shard.Replicas.Where(replica => replica.IsVoter).Select(replica => replica.Node).ToHashSet();
        var slow = reading.SlowDisks.Where(disk => voters.Contains(disk.Node.Value)).ToArray();
        foreach (var disk in slow)
            yield return SlowDiskAlerts.Describe(reading, disk);
        voters.ExceptWith(slow.Select(disk => disk.Node.Value));
        if (slow.Length > 0 && 2 * voters.Count(node => !reading.IsDown(node)) <= voters.Count + slow.Length)
            yield return "Another leader would not help, because every write has to wait for a slow disk. Add a node.";
    }

    private IEnumerable<string> Now()
    {
        if (reading.View.Recommendations.FirstOrDefault(record =>
            record.Move.Shard == shard.Id && record.IsVetoedAt(reading.UnixMs)) is { } veto)
        {
            var action = MovePhrases.Action(reading, veto.Move.Kind, shard.Id, veto.Move.From, veto.Move.To);
            yield return $"An operator vetoed recommendation {veto.Id} (to {action}) at {Phrases.Time(veto.SinceMs)}, "
                + $"so the shard stays until {Phrases.Time(veto.VetoedUntilMs)}.";
        }
        if (round.Decision.Recommendations.FirstOrDefault(row => row.Shard.Value == shard.Id) is { } row)
        {
            yield return Proposed(row);
            var rejected = RecommendationViews.Rows(reading, round).First(view => view.Shard == shard.Id).Rejected;
            if (Phrases.Rejected(rejected) is { } sentence)
                yield return sentence;
        }
        else
        {
            yield return WhyItStays();
        }
    }

    private string Proposed(Recommendation row)
    {
        var record = RecommendationKeeper.RecordOf(reading.View, row);
        var id = record is null ? "" : $" (recommendation {record.Id})";
        var approve = record is null ? "approval" : $"`ctl approve {record.Id}`";
        var how = (Policy.Execution, record) switch
        {
            _ when row.Cause.IsOrder() =>
                $"It starts at {Phrases.Time(row.ExecuteAtMs)} and needs no approval, because an operator ordered it",
            (ExecutionMode.Advise, _) => "It does not start automatically, because the policy's execution is advise",
            (ExecutionMode.Approve, { State: RecommendationState.Approved } approved) =>
                $"It is approved until {Phrases.Time(approved.ApprovedUntilMs)} and starts at "
                + Phrases.Time(row.ExecuteAtMs),
            (ExecutionMode.Approve, _) =>
                $"It is waiting for {approve} and is planned for {Phrases.Time(row.ExecuteAtMs)}",
            _ => $"It starts automatically at {Phrases.Time(row.ExecuteAtMs)}",
        };
        var action = MovePhrases.Action(reading, row.Kind, shard.Id, row.From.Value, row.To.Value);
        return $"The {row.Strategy} balancer proposes to {action}{id} with urgency {row.Urgency.Score:0}: "
            + $"{row.Explanation} {how}.";
    }

    private string WhyItStays()
    {
        var refusal = round.Decision.Refusals.FirstOrDefault(refusal => refusal.Shard.Value == shard.Id);
        if (refusal is not null)
        {
            var target = refusal.To.IsNone ? "" : $" to {reading.NameOf(refusal.To.Value)}";
            var move = refusal.Kind switch
            {
                MoveKind.AddReplica => $"adding a replica{target}",
                MoveKind.RemoveReplica => $"removing the replica on {reading.NameOf(refusal.From.Value)}",
                _ => $"a move from {reading.NameOf(refusal.From.Value)}{target}",
            };
            return $"It stays: {move} was rejected because {RejectionTexts.Of(refusal.Reason)}.";
        }
        var holders = shard.Replicas.Select(replica => replica.Node).ToHashSet();
        var others = round.Decision.Recommendations
            .Where(row => holders.Contains(row.From.Value) && !row.IsReturn && row.Cause.IsForLoad()).ToArray();
        if (others.Length > 0)
        {
            return $"It stays: {string.Join("; ", others.Select(row =>
                $"{reading.NameOf(row.From.Value)} sheds shard {row.Shard} instead, which helps more"))}.";
        }
        if (Policy.Mode == BalancerMode.Off)
            return "It stays: the balancer is off.";
        var outlooks = round.Decision.Outlooks.Where(outlook => holders.Contains(outlook.Node.Value))
            .Where(outlook => !reading.IsDown(outlook.Node.Value)).Select(outlook => outlook.Worst)
            .Select(outlook => $"{reading.NameOf(outlook.Node.Value)} peaks at {Words.Percent(outlook.PeakFraction)}"
                + (outlook.Resource == Resource.Cpu ? "" : $" of its {outlook.Resource.Words()}")
                + $", chance of exceeding {Words.Percent(outlook.Threshold)}: {Words.Chance(outlook.Probability)}");
        return $"It stays: none of its nodes needs to shed load ({string.Join("; ", outlooks)}).";
    }

    private string Forecast()
    {
        var series = round.Forecasts.Series.FirstOrDefault(series => series.Id.Value == shard.Id);
        if (series is null || series.Forecast.Steps == 0)
            return "There is no forecast of its demand yet, because it has no load history.";
        var forecast = series.Forecast;
        var (middle, high) = (Nearest(forecast, 0.5), Nearest(forecast, Policy.Triggers.ActQuantile));
        var last = forecast.Steps;
        var minutes = Phrases.Duration(last * forecast.StepSeconds);
        var state = forecast.State switch
        {
            ForecastState.NotEnoughHistory => ", which has too little history yet,",
            ForecastState.Fallback => ", because the preferred model has failed,",
            _ => "",
        };
        return $"Its demand is forecast by {forecast.Method}{state} from {series.HistoryCount} steps: "
            + $"{Phrases.Rate(forecast.At(1, middle))} next, {Phrases.Rate(forecast.At(last, middle))} in {minutes}, "
            + $"at the {high:0.##} quantile {Phrases.Rate(forecast.At(1, high))} and "
            + $"{Phrases.Rate(forecast.At(last, high))}{Covered(series, high)}.";
    }

    private static string Covered(Balancer.Forecasting.SeriesForecast series, double level)
    {
        var record = series.Coverage.FirstOrDefault(record => record.Level == level);
        return record.Compared >= 1 && double.IsFinite(record.Share)
            ? $"; so far that quantile has covered {Words.Percent(record.Share)} of the measurements"
            : "";
    }

    private static double Nearest(QuantileForecast forecast, double level) =>
        forecast.Levels.MinBy(known => Math.Abs(known - level));
}
