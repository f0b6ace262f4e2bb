using ShardStore.Balancer;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Scenarios.Tenants;
using ShardStore.Tests.Nodes;
using static System.FormattableString;

namespace ShardStore.Scenarios.Unequal;

/// <summary>All clients enter through the first node, with a peak in each compressed day. The forecasts of that node's
/// CPU in the last day are compared with what it then uses.</summary>
internal sealed class EntryTrial(AdminApi api, TextWriter output)
{
    public const int StepSeconds = 2;
    public const int DaySeconds = 60;

    private const int Seconds = (2 * DaySeconds) + (2 * LeadSeconds);
    private const int LeadSeconds = DaySeconds / 4;
    private const double PeakShare = 0.9;
    private const double NightShare = 0.25;
    private const double ErrorMax = 0.15;

    private readonly List<NodeForecastView> _seconds = [];
    private readonly List<string> _advice = [];

    /// <summary>Nothing moves, because a move would invalidate the forecasts before it.</summary>
    public static BalancingPolicy Policy { get; } = BalancingPolicy.Default with
    {
        Execution = ExecutionMode.Advise,
        Triggers = new TriggerRules { HorizonMinutes = 1, Threshold = 0.7 },
    };

    public async Task<bool> RunAsync(int port, CancellationToken stop)
    {
        var target = new Target(port, OpenLoad.Keys);
        using var socket = target.Connect();
        var receiving = Task.Factory.StartNew(
            () =>
            {
                for (var buffer = new byte[64 << 10]; socket.Receive(buffer) > 0;)
                    continue;
            },
            stop, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await using (var load = new OpenLoad((number, isWrite) => socket.Send(target.Command(number, isWrite))))
            await ReplayAsync(load, await FindPeakRateAsync(load, stop), stop);
        socket.Shutdown(System.Net.Sockets.SocketShutdown.Both);
        await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        output.WriteLine($"advice in {_advice.Count} of {_seconds.Count} s: {_advice.LastOrDefault()}");
        return Report(await api.CostsAsync()) <= ErrorMax && 2 * _advice.Count > _seconds.Count;
    }

    private async Task<double> FindPeakRateAsync(OpenLoad load, CancellationToken stop)
    {
        load.PerSecond = 500;
        // The nodes compile the code for these requests first.
        await Task.Delay(TimeSpan.FromSeconds(10), stop);
        for (var round = 0; round < 4; round++)
        {
            var shares = new List<double>();
            for (var second = 0; second < 5; second++)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), stop);
                shares.Add((await api.NodesAsync()).Single(node => node.Number == 1).Utilization!.CpuShare);
            }
            load.PerSecond *= Math.Clamp(PeakShare / shares.Skip(2).Order().ElementAt(1), 0.5, 2);
        }
        output.WriteLine(Invariant($"peak: {load.PerSecond:F0} requests/s"));
        return load.PerSecond;
    }

    private async Task ReplayAsync(OpenLoad load, double peak, CancellationToken stop)
    {
        var clock = System.Diagnostics.Stopwatch.StartNew();
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (clock.Elapsed.TotalSeconds is < Seconds and var now && await pace.WaitForNextTickAsync(stop))
        {
            load.PerSecond = peak * double.Lerp(NightShare, 1, (1 + Math.Cos(2 * Math.PI * now / DaySeconds)) / 2);
            if (now < Seconds - DaySeconds - LeadSeconds)
                continue;
            _seconds.AddRange((await api.NodeForecastsAsync()).Where(node => node.Node == "n1"));
            var alerts = await api.AlertsAsync();
            _advice.AddRange(alerts.Where(alert => alert.Kind == "spreadClients").Select(alert => alert.Text));
        }
    }

    /// <summary>Returns the mean absolute error of the forecast, relative to the mean load.</summary>
    private double Report(CostView costs)
    {
        var points = _seconds.Select(made => (
                Forecast: made.Median[(int)(LeadSeconds / made.StepSeconds)], made.Current,
                Later: _seconds
                    .Where(later => Math.Abs(later.StartUnixMs - made.StartUnixMs - (1000 * LeadSeconds)) <= 2500)
                    .Average(later => later.Measured)))
            .SkipLast(LeadSeconds).Where(point => point.Later is not null)
            .Select(point => (point.Forecast, point.Current, Later: point.Later!.Value)).ToArray();
        var total = points.Sum(point => point.Later);
        var error = points.Sum(point => Math.Abs(point.Forecast - point.Later)) / total;
        var unchanged = points.Sum(point => Math.Abs(point.Current - point.Later)) / total;
        output.WriteLine(Invariant($"error {LeadSeconds} s ahead: {error:P0} (present load: {unchanged:P0})"));
        output.WriteLine(Invariant($"peak: {points.Max(point => point.Forecast):P0} forecast, ")
            + Invariant($"{points.Max(point => point.Later):P0} measured"));
        output.WriteLine("forecast/measured: " + string.Join(' ', points.Where((_, second) => second % 5 == 0)
            .Select(point => Invariant($"{100 * point.Forecast:F0}/{100 * point.Later:F0}"))));
        output.WriteLine(Invariant(
            $"forwarding: {costs.ForwardMicros!.Value:F0} µs, follower read: {costs.FollowerReadMicros!.Value:F0} µs"));
        output.WriteLine("speeds: " + string.Join(' ', costs.Nodes.Select(node => Invariant($"{node.Speed:F2}"))));
        return error;
    }
}
