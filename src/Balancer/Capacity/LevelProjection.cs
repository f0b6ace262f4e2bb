using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Simulation;

namespace ShardStore.Balancer.Capacity;

/// <summary>The mix of requests and the size of each shard in the days of a plan. A daily or weekly pattern repeats if
/// it has passed the backtest of the <see cref="LevelForecaster"/>. Sizes also continue their trend of the last days,
/// which is too slow to show in that backtest, or grow as profiles state.</summary>
internal static class LevelProjection
{
    /// <summary>Shards are in the order of their ids. Null if none of them changes.</summary>
    public static ShardChanges? Of(CapacityInput input, BalancingPolicy policy)
    {
        ShardLoad[] shards = [.. input.Snapshot.Shards.OrderBy(shard => shard.Id)];
        var declared = new DeclaredGrowth(
            policy.Profiles, input.Tenants.Select(each => (each.Name, each.StoredBytes, each.GrowthBytesPerSecond)),
            shards.Sum(shard => (double)shard.SizeBytes));
        var (mixes, sizes) = (new RequestMix[]?[shards.Length], new float[]?[shards.Length]);
        foreach (var (at, shard) in shards.Index())
        {
            var past = input.Levels.GetValueOrDefault(shard.Id);
            mixes[at] = past is null ? null : Mixes(input, past, shard.Mix);
            sizes[at] = Sizes(input, past?.Sizes ?? [], shard, declared);
        }
        return mixes.Any(row => row is not null) || sizes.Any(row => row is not null) ? new(mixes, sizes) : null;
    }

    private static RequestMix[]? Mixes(CapacityInput input, ShardPast past, RequestMix present)
    {
        var (writeShares, bytes, written) =
            (Row(mix => mix.WriteShare), Row(mix => mix.Bytes), Row(mix => mix.WrittenBytes));
        return (writeShares ?? bytes ?? written)?.Select((_, step) => new RequestMix(
            writeShares?[step] ?? present.WriteShare, bytes?[step] ?? present.Bytes,
            written?[step] ?? present.WrittenBytes)).ToArray();

        float[]? Row(Func<RequestMix, double> part)
        {
            float[] known = [.. Enumerable.Range(0, input.HistorySteps).Select(step => (float)part(past.Mix(step)))];
            var forecast = Forecast(input, known, isSize: false);
            return forecast.IsUsed ? [.. Filled(input, known, part(present)), .. forecast.Values.Skip(1)] : null;
        }
    }

    private static float[]? Sizes(CapacityInput input, float[] known, ShardLoad shard, DeclaredGrowth declared)
    {
        var cycle = Forecast(input, known, isSize: true) is { Method: LevelMethod.Daily or LevelMethod.Weekly } found
            ? found
            : LevelForecast.None;
        var trend = Trend(input, known);
        var perStep = (input.StepSeconds * (trend + declared.Of(shard.Id, shard.SizeBytes, trend)))
            - cycle.GrowthPerStep;
        return perStep == 0 && !cycle.IsUsed ? null :
        [
            .. Filled(input, known, shard.SizeBytes),
            .. Enumerable.Range(0, input.StepsAhead).Select(
                step => (float)Math.Max(0, shard.SizeBytes + cycle.Change(0, step) + (perStep * step))),
        ];
    }

    /// <summary>In bytes per second. Both halves of the window are whole days if possible, so that a daily cycle
    /// cancels out.</summary>
    private static double Trend(CapacityInput input, float[] sizes)
    {
        var steps = sizes.SkipWhile(float.IsNaN).Count() - 1;
        var window = steps >= 2 * input.DaySteps ? steps - (steps % (2 * input.DaySteps)) : steps;
        return StorageTrend.Of(sizes[^(window + 1)..], input.StepSeconds)?.BytesPerSecond ?? 0;
    }

    private static LevelForecast Forecast(CapacityInput input, float[] known, bool isSize)
    {
        var forecaster = new LevelForecaster(input.SeasonSteps, isSize);
        forecaster.Add(known);
        return forecaster.Forecast(input.StepsAhead + 1);
    }

    /// <summary>A value for every step of the history. A gap repeats the value before it, and the first one is the
    /// present.</summary>
    private static IEnumerable<float> Filled(CapacityInput input, float[] known, double present)
    {
        var last = (float)present;
        for (var step = 0; step < input.HistorySteps; step++)
            yield return last = step < known.Length && float.IsFinite(known[step]) ? known[step] : last;
    }
}
