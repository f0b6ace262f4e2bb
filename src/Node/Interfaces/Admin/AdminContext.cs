using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Access;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>What all endpoints share.</summary>
internal sealed class AdminContext(IAdminSource source, AccessGate gate, ControllerRelay relay, ILogger logger)
    : IDisposable
{
    private static readonly TimeSpan SeenTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(10);

    public IAdminSource Source { get; } = source;
    public AccessGate Gate { get; } = gate;
    public ControllerRelay Relay { get; } = relay;
    public ILogger Logger { get; } = logger;
    public AlertBoard Alerts { get; } = new();
    public Overloads.OverloadRecorder Overloads { get; } = new(source);

    public void Dispose()
    {
        Relay.Dispose();
        Gate.Dispose();
    }

    public async Task<ClusterReading> ReadAsync(CancellationToken cancellation) =>
        new(Source, await Source.ViewAsync(cancellation));

    public IReadOnlyList<AlertView> AlertsOf(ClusterReading reading) =>
        Alerts.Update(AlertRules.Of(reading, Source.LatestRound), reading.UnixMs);

    /// <summary>Lets the controller's node answer, if it is another one. False when this node should.</summary>
    public async Task<bool> TryRelayAsync(
        HttpContext http, ClusterReading reading, HttpContent? body = null, bool takesNotNow = false) =>
        ControllerRelay.Applies(http, reading) && reading.Find(reading.View.LeaderNode) is { } leader
        && await Relay.TryAsync(http, leader, body, takesNotNow);

    /// <summary>Answers from the controller's last decision, here or on its node.</summary>
    public async Task WithRoundAsync(
        HttpContext http, Func<ClusterReading, ControllerRound, Task> answer, HttpContent? body = null)
    {
        var reading = await ReadAsync(http.RequestAborted);
        if (Source.LatestRound is { } round)
            await answer(reading, round);
        else if (!await TryRelayAsync(http, reading, body, takesNotNow: true))
            throw AdminProblem.Later(WhyNoRound(reading));
    }

    /// <summary>The controller's summary of the cluster, or null if it is this node or does not answer.</summary>
    public async Task<ClusterView?> ControllerSummaryAsync(HttpContext http, ClusterReading reading) =>
        ControllerRelay.Applies(http, reading) && reading.Find(reading.View.LeaderNode) is { } leader
            ? await Relay.ReadAsync(http, leader, AdminJson.Default.ClusterView)
            : null;

    /// <summary>Changes the cluster's state and waits until this node has seen the change too, so that who asks here
    /// next finds what was answered.</summary>
    public async Task<ClusterReading> ChangeAsync(
        MetaCommand command, Func<MetaResult, MetaView, bool> isSeen, CancellationToken cancellation)
    {
        var result = await Source.ProposeAsync(command, cancellation);
        // The metadata refers to nodes by number.
        if (result is { Ok: false, IsFinal: true })
            throw AdminProblem.Refused((await ReadAsync(cancellation)).Names.In(result.Error));
        Check(result);
        return await SeenAsync(view => isSeen(result, view), cancellation);
    }

    public static void Check(MetaResult result)
    {
        if (!result.Ok)
            throw result.IsFinal ? AdminProblem.Refused(result.Error) : AdminProblem.Later(result.Error);
    }

    /// <summary>Returns the state once this node has applied a committed change.</summary>
    /// <exception cref="AdminProblem">The node lags, so it could only show the state before the change.</exception>
    public async Task<ClusterReading> SeenAsync(Func<MetaView, bool> isSeen, CancellationToken cancellation) =>
        await TryAwaitAsync(isSeen, SeenTimeout, cancellation) ?? throw AdminProblem.NotApplied(Source.Options.Id);

    /// <summary>Returns the first state that meets the condition, or null after the timeout.</summary>
    public async Task<ClusterReading?> TryAwaitAsync(
        Func<MetaView, bool> condition, TimeSpan timeout, CancellationToken cancellation)
    {
        var deadlineMicros = Source.Clock.MonotonicMicros + (long)timeout.TotalMicroseconds;
        while (true)
        {
            var view = await Source.ViewAsync(cancellation);
            if (condition(view))
                return new ClusterReading(Source, view);
            if (Source.Clock.MonotonicMicros >= deadlineMicros)
                return null;
            await Task.Delay(LookAgain, cancellation);
        }
    }

    public static Task WriteAsync<T>(HttpContext http, T value, JsonTypeInfo<T> type) =>
        http.Response.WriteAsJsonAsync(value, type, cancellationToken: http.RequestAborted);

    public static async Task<T> BodyAsync<T>(HttpContext http, JsonTypeInfo<T> type)
        where T : class =>
        await http.Request.ReadFromJsonAsync(type, http.RequestAborted)
            ?? throw AdminProblem.BadBody($"the body of {http.Request.Method} {http.Request.Path} is null");

    private static string WhyNoRound(ClusterReading reading) => reading.View switch
    {
        { IsLeader: true } =>
            $"the controller runs on {reading.NameOf(reading.SelfNode)} and has not completed its first round yet; try "
            + "again",
        { LeaderNode: 0 } => $"there is no controller because the metadata group has no leader. {OutageAdvice.Text}",
        { LeaderNode: var leader } =>
            $"the controller runs on {reading.NameOf(leader)}, which is not responding; connect to it directly or try "
            + "again",
    };
}

/// <summary>Remembers since when each alert holds. Conditions are looked at when somebody asks (a scrape of the metrics
/// asks too), so "since" is the first look that saw it.</summary>
internal sealed class AlertBoard
{
    private readonly Lock _lock = new();
    private Dictionary<AlertKey, long> _since = [];

    /// <summary>Takes all conditions that hold now and gives them their times; those that ended are forgotten.
    /// </summary>
    public IReadOnlyList<AlertView> Update(IEnumerable<AlertView> holding, long unixMs)
    {
        var alerts = new List<AlertView>();
        var since = new Dictionary<AlertKey, long>();
        lock (_lock)
        {
            foreach (var alert in holding)
            {
                var key = new AlertKey(alert.Kind, alert.Node, alert.Shard, alert.Tenant);
                var began = _since.GetValueOrDefault(key, alert.SinceUnixMs > 0 ? alert.SinceUnixMs : unixMs);
                since.TryAdd(key, began);
                alerts.Add(alert with { SinceUnixMs = began });
            }
            _since = since;
        }
        return alerts;
    }

    private readonly record struct AlertKey(string Kind, string? Node, int? Shard, string? Tenant);
}
