using Microsoft.AspNetCore.Http;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Load: what was, what is coming, what it costs. The last two exist on the controller's node, which any other
/// node asks.</summary>
internal sealed class LoadEndpoints(AdminContext context)
{
    public async Task SeriesAsync(HttpContext http)
    {
        var query = SeriesQuery.Of(http, context.Source.Loads);
        var reading = await context.ReadAsync(http.RequestAborted);
        // Other nodes know the replicated steps only, so the controller is asked first.
        if (await context.TryRelayAsync(http, reading))
            return;
        var views = query.Read(context.Source.Loads, reading.UnixMs);
        await AdminContext.WriteAsync(http, views, AdminJson.Default.IReadOnlyListSeriesView);
    }

    public async Task SlotsAsync(HttpContext http)
    {
        const int secondsMax = 366 * 86_400;
        Query.Only(http, "last", "ago");
        var last = (int)Query.Number(http, "last", 3600, (1, secondsMax));
        var ago = (int)Query.Number(http, "ago", 0, (0, secondsMax));
        var reading = await context.ReadAsync(http.RequestAborted);
        if (await context.TryRelayAsync(http, reading))
            return;
        var view = new SlotLoadViews(reading, ago == 0 ? context.Source.LatestRound : null, last, ago).All();
        await AdminContext.WriteAsync(http, view, AdminJson.Default.SlotLoadView);
    }

    public Task ForecastsAsync(HttpContext http) => context.WithRoundAsync(http, (_, round) =>
        AdminContext.WriteAsync(
            http, ForecastViews.All(round, Query.Filter(http, "shards")), AdminJson.Default.IReadOnlyListForecastView));

    public async Task ForecastAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var map = reading.View.Map;
        if (Path.Number(http, "shard") is not { } number || !map.Shards.Any(shard => shard.Id == number))
            throw AdminProblem.UnknownShard(Path.Text(http, "shard"), map);
        await context.WithRoundAsync(http, (_, round) =>
        {
            var view = ForecastViews.One(round, (int)number)
                ?? throw AdminProblem.Later($"shard {number}: has no load history yet; the first step takes "
                    + $"{context.Source.Loads.StepSeconds} s");
            return AdminContext.WriteAsync(http, view, AdminJson.Default.ForecastView);
        });
    }

    public Task NodeForecastsAsync(HttpContext http) => context.WithRoundAsync(http, (reading, round) =>
        AdminContext.WriteAsync(
            http, [.. NodeForecastViews.All(reading, round).Select(view => LimitParts(http, view))],
            AdminJson.Default.IReadOnlyListNodeForecastView));

    public async Task NodeForecastAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var name = Path.Text(http, "name");
        var node = reading.Find(name) ?? throw AdminProblem.UnknownNode("node", name, reading.NodeNames);
        await context.WithRoundAsync(http, (now, round) =>
        {
            var view = NodeForecastViews.One(now, round, node)
                ?? throw AdminProblem.Later($"node {name}: the controller has not received a load sample from it yet");
            return AdminContext.WriteAsync(http, LimitParts(http, view), AdminJson.Default.NodeForecastView);
        });
    }

    public Task GainsAsync(HttpContext http) => context.WithRoundAsync(http, (reading, round) =>
        AdminContext.WriteAsync(
            http, GainsViews.Of(reading, round, context.Overloads.Tally), AdminJson.Default.GainsView));

    public Task CostsAsync(HttpContext http) => context.WithRoundAsync(http, (reading, round) =>
        AdminContext.WriteAsync(http, CostViews.Of(reading, round), AdminJson.Default.CostView));

    /// <summary>A forecast has a part for every replica of its node, which can be most of the response.</summary>
    private static NodeForecastView LimitParts(HttpContext http, NodeForecastView view) =>
        view with { Parts = [.. view.Parts.Take((int)Query.Number(http, "parts", int.MaxValue, (0, int.MaxValue)))] };
}
