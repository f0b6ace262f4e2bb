using Microsoft.AspNetCore.Http;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Which part of the load history is asked for. The answer is bounded: the more series, the fewer points.
/// </summary>
internal sealed record SeriesQuery(SeriesKind Kind, LoadMeasure Measure, int? Id, int StepSeconds, int Points)
{
    public const string Help =
        "Get the load history: ?kind=shard|node|tenant&metric=readsPerSecond|…&id=NUMBER&step=SECONDS&points=COUNT"
        + "&last=SECONDS&ago=SECONDS&top=COUNT";

    private const int PointsUsual = 120;
    private const int PointsMax = RollupLevel.StepBucketsMax;
    private const int ValuesMax = 1_000_000;
    private const int LastSecondsMax = 366 * 86_400;

    private static readonly (string, SeriesKind)[] Kinds =
        [("shard", SeriesKind.Shard), ("node", SeriesKind.Node), ("tenant", SeriesKind.Tenant)];

    /// <summary>The length of a time range that ends now, or 0. It replaces the step, which then follows from the range
    /// and the number of points.</summary>
    private int LastSeconds { get; init; }

    /// <summary>Moves the end of that range into the past.</summary>
    private int AgoSeconds { get; init; }

    /// <summary>Limits the response to the series with the highest peaks, unless it is 0.</summary>
    private int Top { get; init; }

    public static SeriesQuery Of(HttpContext http, LoadKeeper loads)
    {
        Query.Only(http, "kind", "metric", "id", "step", "points", "last", "ago", "top");
        if (!http.Request.Query.ContainsKey("last") && http.Request.Query.TryGetValue("ago", out var ago))
            throw AdminProblem.BadQuery("ago", ago.ToString(), "omitted unless last is given");
        if (http.Request.Query.ContainsKey("last") && http.Request.Query.TryGetValue("step", out var step))
            throw AdminProblem.BadQuery("step", step.ToString(), "omitted if last is given");
        var kind = Query.Word(http, "kind", Kinds) ?? SeriesKind.Shard;
        var id = Query.Number(http, "id", -1, (kind == SeriesKind.Tenant ? 0 : 1, int.MaxValue));
        return new SeriesQuery(
            kind, MeasureOf(http, kind), id < 0 ? null : (int)id, Step(http, loads),
            (int)Query.Number(http, "points", PointsUsual, (1, PointsMax)))
        {
            LastSeconds = (int)Query.Number(http, "last", 0, (1, LastSecondsMax)),
            AgoSeconds = (int)Query.Number(http, "ago", 0, (0, LastSecondsMax)),
            Top = (int)Query.Number(http, "top", 0, (1, ClusterTelemetry.ShardsMax)),
        };
    }

    public IReadOnlyList<SeriesView> Read(LoadKeeper loads, long nowUnixMs)
    {
        var ids = loads.Keys()
            .Where(key => key.Kind == Kind && Measure.Has(key.Metric) && (Id is null || key.Id == Id))
            .Select(key => key.Id).Distinct().ToArray();
        var points = Math.Clamp(ValuesMax / Math.Max(1, ids.Length), 1, Points);
        var range = LastSeconds > 0 ? new SeriesRange(loads, nowUnixMs, LastSeconds, points, AgoSeconds) : null;
        var found = ids.Select(id => new MeasureKey(Kind, id, Measure))
            .Select(key => (key.Id, Series: range?.Read(key) ?? loads.Series(key, StepSeconds, points)));
        if (Top > 0)
            found = found.OrderByDescending(one => one.Series.Values.DefaultIfEmpty().Max()).Take(Top);
        return [.. found.Select(one => ViewOf(one.Id, one.Series))];
    }

    private static LoadMeasure MeasureOf(HttpContext http, SeriesKind kind)
    {
        var known = LoadMeasure.Of(kind);
        var words = known.Select((measure, place) => (measure.Name, place)).ToArray();
        return known[Query.Word(http, "metric", words) ?? 0];
    }

    private static int Step(HttpContext http, LoadKeeper loads)
    {
        var widths = loads.WidthsSeconds();
        var words = widths.Select(width => (width.ToString(), width)).ToArray();
        return Query.Word(http, "step", words) ?? (widths.Contains(60) ? 60 : widths[0]);
    }

    private SeriesView ViewOf(int id, LoadSeries series) => new()
    {
        Kind = Words.Camel(Kind.ToString()),
        Id = id,
        Metric = Measure.Name,
        StepSeconds = series.StepSeconds,
        StartUnixMs = series.StartUnixMs,
        // By way of decimals, which drop the digits that a float does not hold.
        Values = [.. series.Values.Select(value => float.IsFinite(value) ? (double)(decimal)value : (double?)null)],
    };
}
