using Microsoft.AspNetCore.Http;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>History from before: all of a request is checked before any of it is proposed.</summary>
internal sealed class ImportEndpoints(AdminContext context)
{
    public async Task ImportAsync(HttpContext http)
    {
        Query.Only(http);
        var given = await AdminContext.BodyAsync(http, AdminJson.Default.SeriesImport);
        var reading = await context.ReadAsync(http.RequestAborted);
        var loads = context.Source.Loads;
        var measure = MeasureOf(given.Metric);
        var import = new LoadImport(loads, reading.UnixMs);
        CheckGrid(given, loads, reading.UnixMs);
        CheckShards(given, reading);
        CheckSlots(given, measure);
        var first = given.StartUnixMs / (given.StepSeconds * 1000L);
        foreach (var row in given.Shards)
            import.Add(new MeasureKey(SeriesKind.Shard, row.Shard, measure), first, CodesOf(row.Values));
        var slots = new LoadImport(loads, reading.UnixMs);
        foreach (var row in Features.SlotHistory.IsEnabledAt(reading.View.Level) ? given.Slots ?? [] : [])
            slots.Add(new MeasureKey(SeriesKind.Slots, IdOf(row), measure), first, CodesOf(row.Values));
        foreach (var batch in slots.Batches().Concat(import.Batches()))
            AdminContext.Check(await ProposeAsync(batch, http.RequestAborted));
        await context.SeenAsync(_ => import.IsSeen(), http.RequestAborted);
        var view = new SeriesImportView { Added = import.Added, Known = import.Known, TooOld = import.TooOld };
        await AdminContext.WriteAsync(http, view, AdminJson.Default.SeriesImportView);
    }

    private Task<MetaResult> ProposeAsync(byte[] batch, CancellationToken cancellation) =>
        context.Source.ProposeAsync(new AppendHistory(batch) { IsImport = true }, cancellation);

    private static LoadCode[] CodesOf(IReadOnlyList<double?> values) =>
        [.. values.Select(value => LoadCode.Of(value ?? double.NaN))];

    private static LoadMeasure MeasureOf(string name) =>
        LoadMeasure.OfShards.FirstOrDefault(measure => measure.Name == name)
            ?? throw AdminProblem.BadSeries($"metric '{name}': must be one of "
                + string.Join(", ", LoadMeasure.OfShards.Select(measure => measure.Name)));

    private static void CheckGrid(SeriesImport given, LoadKeeper loads, long nowMs)
    {
        if (given.StepSeconds != loads.StepSeconds)
        {
            throw AdminProblem.BadSeries(
                $"stepSeconds {given.StepSeconds}: must be {loads.StepSeconds}, the forecast step of this cluster");
        }
        var counts = (given.Shards ?? []).Select(row => row?.Values?.Count ?? 0)
            .Concat((given.Slots ?? []).Select(row => row?.Values?.Count ?? 0)).ToArray();
        if (given.Shards is null || counts.Length == 0 || counts.Contains(0))
            throw AdminProblem.BadSeries("shards: must have one entry per shard, each with values");
        var steps = counts[0];
        var stepMs = given.StepSeconds * 1000L;
        if (steps > loads.StepsKept || counts.Any(count => count != steps))
        {
            throw AdminProblem.BadSeries(
                $"values: every shard must have the same number of values, from 1 to {loads.StepsKept}; "
                + $"{(given.Shards is [var row, ..] ? $"shard {row.Shard}" : "the first range")} has {steps}");
        }
        if (given.StartUnixMs < 0 || given.StartUnixMs % stepMs != 0)
            throw AdminProblem.BadSeries(
                $"startUnixMs {given.StartUnixMs}: must be a non-negative multiple of {stepMs}");
        if (given.StartUnixMs > nowMs - (steps * stepMs))
        {
            throw AdminProblem.BadSeries($"startUnixMs {given.StartUnixMs}: the {steps} steps end in the future; the "
                + $"last one must have ended by {nowMs}");
        }
    }

    private static void CheckShards(SeriesImport given, ClusterReading reading)
    {
        var map = reading.View.Map;
        var seen = new HashSet<int>();
        foreach (var row in given.Shards)
        {
            if (map.Shard(row.Shard) is null)
                throw AdminProblem.UnknownShard(row.Shard.ToString(), map);
            if (!seen.Add(row.Shard))
                throw AdminProblem.BadSeries($"shards: shard {row.Shard} is listed twice");
            CheckValues($"shard {row.Shard}", row.Values);
        }
    }

    private static void CheckSlots(SeriesImport given, LoadMeasure measure)
    {
        var seen = new HashSet<int>();
        foreach (var row in given.Slots ?? [])
        {
            var name = $"slots {row.FirstSlot}-{row.LastSlot}";
            if (measure.Whole != LoadMetric.OpsPerSecond)
                throw AdminProblem.BadSeries($"{name}: slots have only the metric {LoadMeasure.Ops.Name}");
            var isRange = row.FirstSlot % SlotIds.RangeSlots == 0
                && row.LastSlot == row.FirstSlot + SlotIds.RangeSlots - 1;
            if (row.FirstSlot is < 0 or >= ShardMap.SlotCount || !(isRange || row.FirstSlot == row.LastSlot))
            {
                throw AdminProblem.BadSeries($"{name}: must be one slot below {ShardMap.SlotCount}, or "
                    + $"{SlotIds.RangeSlots} slots from a multiple of that number");
            }
            if (!seen.Add(IdOf(row)))
                throw AdminProblem.BadSeries($"{name}: are listed twice");
            CheckValues(name, row.Values);
        }
    }

    private static int IdOf(SlotValues row) =>
        row.FirstSlot == row.LastSlot ? SlotIds.OfSlot(row.FirstSlot) : row.FirstSlot / SlotIds.RangeSlots;

    private static void CheckValues(string name, IReadOnlyList<double?> values)
    {
        if (values.FirstOrDefault(value => value is < 0 or > LoadCode.LargestValue) is { } bad)
        {
            throw AdminProblem.BadSeries(
                $"{name}: {bad} is not a valid load; a value must be null or from 0 to {LoadCode.LargestValue:0E+0}");
        }
    }
}
