using System.Text.Json;
using Microsoft.AspNetCore.Http;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>What the controller forecasts for this node, asked of it every few seconds. An answer holds for a while, so
/// that a change of the controller does not look like an end of the overload.</summary>
internal sealed class OwnOutlook(IAdminSource source, ControllerRelay relay)
{
    private const long AskAgainMs = 5_000;
    private const long HoldsMs = 60_000;

    private NodeForecastView? _latest;
    private long _latestMs;
    private long _nextAskMs;

    /// <summary>Null while nobody knows one.</summary>
    public async Task<NodeForecastView?> ReadAsync(ClusterReading reading, CancellationToken stop)
    {
        if (reading.NowMs >= _nextAskMs)
        {
            _nextAskMs = reading.NowMs + AskAgainMs;
            if (await AskAsync(reading, stop) is { } outlook)
                (_latest, _latestMs) = (outlook, reading.NowMs);
        }
        return reading.NowMs - _latestMs < HoldsMs ? _latest : null;
    }

    private async Task<NodeForecastView?> AskAsync(ClusterReading reading, CancellationToken stop)
    {
        if (reading.Find(reading.SelfNode) is not { } self)
            return null;
        return source.LatestRound is { } round
            ? NodeForecastViews.One(reading, round, self)
            : await AskControllerAsync(reading, self, stop);
    }

    /// <summary>By the request that a user would have sent to this node.</summary>
    private async Task<NodeForecastView?> AskControllerAsync(
        ClusterReading reading, NodeRecord self, CancellationToken stop)
    {
        using var body = new MemoryStream();
        var http = new DefaultHttpContext { RequestAborted = stop };
        http.Request.Method = HttpMethods.Get;
        http.Request.Path = $"/api/v1/forecasts/nodes/{self.Name}";
        http.Response.Body = body;
        var isAnswered = ControllerRelay.Applies(http, reading)
            && reading.Find(reading.View.LeaderNode) is { } leader
            && await relay.TryAsync(http, leader, body: null, takesNotNow: false);
        return isAnswered && http.Response.StatusCode == StatusCodes.Status200OK
            ? JsonSerializer.Deserialize(body.ToArray(), AdminJson.Default.NodeForecastView)
            : null;
    }
}
