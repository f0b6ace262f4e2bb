using System.Globalization;
using System.Text.RegularExpressions;
using ShardStore.Cli.Files;
using ShardStore.Node;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Cli.Ctl;

/// <summary>Checks a history against the cluster as a whole, then hands it over shard by shard. After a failure,
/// the same command again adds the rest.</summary>
internal sealed partial class SeriesImportRun(AdminClient client, LoadMeasure measure, TextWriter errors)
{
    /// <summary>Values in a request, under half a megabyte of JSON: a node takes bodies of one.</summary>
    private const int ValuesMax = 20_000;

    /// <summary>Fewer requests per second say nothing about how the clients' load is divided.</summary>
    private const double TellingOpsMin = 100;

    public async Task<SeriesImportView> RunAsync(string path, CancellationToken stop)
    {
        var trace = Load(path);
        var (cluster, shards) = await ReadClusterAsync(stop);
        var slots = !trace.Columns.All(SlotColumns.IsName) ? null : new SlotColumns(
            [.. trace.Columns.Zip(trace.Measured)], what => Problem(path, trace.ColumnsLine, what));
        var columns = slots is not null ? OfShards(slots, shards)
            : Columns(trace, path, [.. shards.Select(shard => shard.Id)])
                .ConvertAll(column => (column.Shard, Values: trace.Measured[column.Place]));
        var (first, skipped) = CheckTimes(trace, path, cluster);
        if (trace.Gaps is { } gaps)
            errors.WriteLine($"shardstore: {gaps}; they are imported as gaps");
        var grid = new Grid(cluster.ForecastStepSeconds, (long)first, skipped, trace.TimesS.Count - skipped);
        var total = await SendAsync(grid, columns, stop);
        await SendDetailsAsync(grid, slots, shards, stop);
        return total with { TooOld = total.TooOld + (skipped * columns.Count) };
    }

    /// <summary>Imports as many steps as the cluster keeps, up to the last one that has ended.</summary>
    public async Task<SeriesImportView> RunAsync(PrometheusHistory source, CancellationToken stop)
    {
        var (cluster, shards) = await ReadClusterAsync(stop);
        var (step, steps) = (cluster.ForecastStepSeconds, RollupLevel.StepBucketsMax - 1);
        var grid = new Grid(step, ((cluster.UnixMs / 1000 / step) - steps) * step, 0, steps);
        var slots = await source.ReadAsync(grid.FirstS, step, steps, stop);
        var total = await SendAsync(grid, OfShards(slots, shards), stop);
        await SendDetailsAsync(grid, slots, shards, stop);
        return total;
    }

    private async Task<(ClusterView, IReadOnlyList<ShardView>)> ReadClusterAsync(CancellationToken stop) => (
        await client.GetAsync("cluster", AdminJson.Default.ClusterView, stop),
        await client.GetAsync("shards", AdminJson.Default.IReadOnlyListShardView, stop));

    private List<(int Shard, double[] Values)> OfShards(SlotColumns slots, IReadOnlyList<ShardView> shards)
    {
        var ops = shards.Sum(OpsOf);
        if (!slots.IsOnlyTotal || measure.Whole == LoadMetric.StoredBytes || ops < TellingOpsMin)
            return [.. shards.Select(shard => (shard.Id, slots.Of(shard.FirstSlot, shard.LastSlot)))];
        errors.WriteLine("shardstore: the total is divided among the shards like their present requests");
        var total = slots.Of(0, ShardMap.SlotCount - 1);
        return [.. shards.Select(shard => (shard.Id, Array.ConvertAll(total, value => value * OpsOf(shard) / ops)))];

        static double OpsOf(ShardView shard) => shard.Demand?.ReadsPerSecond + shard.Demand?.WritesPerSecond ?? 0;
    }

    private async Task<SeriesImportView> SendAsync(
        Grid grid, List<(int Shard, double[] Values)> columns, CancellationToken stop)
    {
        var total = new SeriesImportView { Added = 0, Known = 0, TooOld = 0 };
        foreach (var some in columns.Chunk(grid.RowsPerRequest))
        {
            var answer = await PostAsync(
                grid, [.. some.Select(column => new ShardValues(column.Shard, grid.Kept(column.Values)))], null, stop);
            total = new SeriesImportView
            {
                Added = total.Added + answer.Added,
                Known = total.Known + answer.Known,
                TooOld = total.TooOld + answer.TooOld,
            };
        }
        return total;
    }

    private async Task SendDetailsAsync(
        Grid grid, SlotColumns? slots, IReadOnlyList<ShardView> shards, CancellationToken stop)
    {
        if (slots is null || measure.Whole != LoadMetric.OpsPerSecond)
            return;
        var rows = slots.Details(shards)
            .Select(range => new SlotValues(range.First, range.Last, grid.Kept(slots.Of(range.First, range.Last))));
        foreach (var some in rows.Chunk(grid.RowsPerRequest))
            await PostAsync(grid, [], some, stop);
    }

    private async Task<SeriesImportView> PostAsync(
        Grid grid, ShardValues[] shards, SlotValues[]? slots, CancellationToken stop)
    {
        var request = new SeriesImport
        {
            Metric = measure.Name,
            StepSeconds = grid.StepSeconds,
            StartUnixMs = grid.FirstS * 1000,
            Shards = shards,
            Slots = slots,
        };
        var json = await client.PostAsync("series", request, AdminJson.Default.SeriesImport, stop);
        return client.Parse(json, AdminJson.Default.SeriesImportView);
    }

    private static double? NullIfGap(double value) => double.IsNaN(value) ? null : value;

    private static TraceFile Load(string path)
    {
        if (!File.Exists(path))
            throw new UsageException($"FILE '{path}': does not exist; specify a CSV trace");
        try
        {
            return TraceFile.Load(path, LoadCode.LargestValue);
        }
        catch (TraceFormatException e)
        {
            throw new SeriesException(e.Message, e);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new UsageException($"FILE '{path}': cannot be read ({e.Message})");
        }
    }

    private static List<(int Shard, int Place)> Columns(TraceFile trace, string path, HashSet<int> shards)
    {
        var columns = new List<(int Shard, int Place)>();
        var seen = new HashSet<int>();
        for (var place = 0; place < trace.Columns.Count; place++)
        {
            var name = trace.Columns[place];
            if (!int.TryParse(
                    ShardName().Match(name).Groups[1].ValueSpan, NumberStyles.None, CultureInfo.InvariantCulture,
                    out var shard)
                || !shards.Contains(shard))
            {
                throw Problem(path, trace.ColumnsLine, $"column '{name}' is not a shard of this cluster; use s "
                    + $"followed by one of the ids {AdminProblem.Ranges(shards.Select(id => (long)id))}, or name every "
                    + "column like 'slots 0-5460' or 'total'");
            }
            if (!seen.Add(shard))
                throw Problem(path, trace.ColumnsLine, $"column '{name}' appears twice");
            columns.Add((shard, place));
        }
        return columns;
    }

    /// <summary>The time of the first point that is young enough, and how many are not.</summary>
    private static (double FirstS, int Skipped) CheckTimes(TraceFile trace, string path, ClusterView cluster)
    {
        if (trace.LacksZone)
        {
            throw Problem(path, trace.Lines[0], "the date has no time zone; add a first line such as "
                + "'# time_zone: UTC' or '# time_zone: Europe/Berlin'");
        }
        var step = cluster.ForecastStepSeconds;
        var found = trace.TimesS[1] - trace.TimesS[0];
        if (Math.Abs(found - step) > 1e-6)
        {
            throw Problem(path, trace.Lines[1], $"is {Text(found)} s after the previous line; rows must be one "
                + $"forecast step apart, which is {step} s in this cluster");
        }
        if (trace.TimesS[0] < 0 || trace.TimesS[0] % step != 0)
        {
            throw Problem(path, trace.Lines[0], $"timestamp {Text(trace.TimesS[0])}: must be a multiple of {step}, in "
                + "Unix seconds");
        }
        var now = cluster.UnixMs / 1000.0;
        for (var i = 0; i < trace.TimesS.Count; i++)
        {
            if (trace.TimesS[i] + step > now)
            {
                throw Problem(path, trace.Lines[i], $"timestamp {Text(trace.TimesS[i])}: its step ends in the future; "
                    + $"the latest allowed is {Text(Math.Floor((now - step) / step) * step)}");
            }
        }
        var oldest = (Math.Floor(now / step) - RollupLevel.StepBucketsMax) * step;
        if (trace.TimesS[^1] < oldest)
        {
            throw Problem(path, trace.Lines[^1], $"timestamp {Text(trace.TimesS[^1])}: all points are older than the "
                + $"history that is kept; the earliest allowed is {Text(oldest)}");
        }
        var skipped = trace.TimesS.TakeWhile(time => time < oldest).Count();
        return (trace.TimesS[skipped], skipped);
    }

    private static SeriesException Problem(string path, int line, string what) =>
        new($"trace {Path.GetFileName(path)}: line {line}: {what}");

    private static string Text(double number) => number.ToString("0.######", CultureInfo.InvariantCulture);

    /// <summary>s7, and what it becomes in a spreadsheet: S7, Shard 7.</summary>
    [GeneratedRegex("^s(?:hard[ _-]?)?([0-9]+)$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex ShardName();

    /// <summary>The steps to send, which follow <paramref name="Skipped"/> others in each column.</summary>
    private sealed record Grid(int StepSeconds, long FirstS, int Skipped, int Steps)
    {
        public int RowsPerRequest => Math.Max(1, ValuesMax / Steps);

        public double?[] Kept(double[] values) => [.. values.Skip(Skipped).Select(NullIfGap)];
    }
}
