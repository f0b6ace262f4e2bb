using ShardStore.Balancer;
using ShardStore.Cli.Tools.Bench;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Resp;

namespace ShardStore.Scenarios.Balancing;

/// <summary>All clients enter through the first node, with a peak in each compressed day. The forecasts of that node's
/// CPU in the last day are compared with what it then uses.</summary>
internal sealed class EntryTrial(Run run)
{
    public const int StepSeconds = 2;
    public const int DaySeconds = 60;

    private const int Seconds = (2 * DaySeconds) + (2 * LeadSeconds);
    private const int LeadSeconds = DaySeconds / 4;
    private const double PeakShare = 0.9;
    private const double NightShare = 0.25;
    private const double ErrorMax = 0.15;

    private readonly List<NodeForecastView> _seconds = [];
    private int _advised;
    private double _rate = 500;

    /// <summary>Nothing moves, because a move would invalidate the forecasts before it.</summary>
    public static BalancingPolicy Policy { get; } = BalancingPolicy.Default with
    {
        Execution = ExecutionMode.Advise,
        Triggers = new TriggerRules { HorizonMinutes = 1, Threshold = 0.7 },
    };

    public async Task PlayAsync(BenchOptions requests)
    {
        run.Start(requests with
        {
            Endpoints = [Testbed.At(run.Cluster.Nodes.StandalonePorts[0])],
            Connections = 1,
            Demand = new RangeDemand((0, HashSlot.Count - 1), _ => Volatile.Read(ref _rate)),
        });
        await ReplayAsync(await FindPeakRateAsync());
        run.Record("Seconds with advice %", 100.0 * _advised / _seconds.Count);
        run.Expect(2 * _advised > _seconds.Count, "the balancer mostly advises to spread the clients");
        RecordErrors();
    }

    private async Task<double> FindPeakRateAsync()
    {
        // The nodes compile the code for these requests first.
        await run.WaitAsync(10);
        for (var round = 0; round < 4; round++)
        {
            var shares = new List<double>();
            await run.SecondsUntilAsync(5, async () =>
            {
                shares.Add((await run.Api.NodesAsync()).Single(node => node.Number == 1).Utilization!.CpuShare);
                return false;
            });
            Volatile.Write(ref _rate, _rate * Math.Clamp(PeakShare / Results.Median(shares.Skip(2)), 0.5, 4));
        }
        return _rate;
    }

    private async Task ReplayAsync(double peak)
    {
        var beganS = Run.UnixSeconds;
        await run.SecondsUntilAsync(Seconds, async () =>
        {
            var now = Run.UnixSeconds - beganS;
            var height = (1 + Math.Cos(2 * Math.PI * now / DaySeconds)) / 2;
            Volatile.Write(ref _rate, peak * double.Lerp(NightShare, 1, height));
            if (now < Seconds - DaySeconds - LeadSeconds)
                return false;
            _seconds.AddRange((await run.Api.NodeForecastsAsync()).Where(node => node.Node == "n1"));
            _advised += (await run.Api.AlertsAsync()).Count(alert => alert.Kind == "spreadClients");
            return false;
        });
    }

    /// <summary>The mean absolute errors of the forecast and of the present load, relative to the mean load.</summary>
    private void RecordErrors()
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
        run.Record("Error of the forecast %", 100 * error);
        run.Record("Error of the present load %", 100 * unchanged);
        run.Expect(error <= ErrorMax, "the forecast is accurate");
    }
}
