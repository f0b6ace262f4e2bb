using ShardStore.Balancer;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Peaks;

/// <summary>Counts the late requests of the same peaks under each balancer, on nodes with default settings that the
/// kernel keeps to their capacity. A run's number is its seed.</summary>
internal sealed class PeakBenchmark
{
    private const int Nodes = 4;
    private const double Cores = 0.3;
    private const int HistoryStepSeconds = 300, HistorySteps = 576;

    private readonly Dictionary<(Peak Peak, int Seed), double> _rates = [];

    public static Benchmark Of(IEnumerable<Peak> peaks)
    {
        var benchmark = new PeakBenchmark();
        BalancerMode[] modes = [BalancerMode.Predictive, BalancerMode.Reactive, BalancerMode.Off];
        return new Benchmark("peaks", [.. from peak in peaks from mode in modes select benchmark.Under(peak, mode)])
        {
            Missing = CpuLimit.Missing(),
        };
    }

    /// <summary>Sends a load, and returns the share of their capacity that the nodes have used for it.</summary>
    private static async Task<double[]> SendAsync(Run run, CustomerLoad load, int seconds, Func<int, double> rateOf)
    {
        var before = run.Cluster.CpuSeconds;
        await load.RunAsync(Run.UnixSeconds + seconds, (customer, _) => rateOf(customer), run.Stop);
        return [.. run.Cluster.CpuSeconds.Zip(before, (now, then) => (now - then) / seconds / Cores)];
    }

    /// <summary>Every mode does this, so that all have run the same load.</summary>
    private static async Task<double> CalibrateAsync(Run run, CustomerLoad load, Peak peak, PeakStage stage)
    {
        var (rateOf, watchesBusiest, wanted) = peak.Probe(stage);
        var rate = 150.0;
        for (var round = 0; round < 6; round++)
        {
            var shares = await SendAsync(run, load, seconds: 5, customer => rateOf(customer, rate));
            // Requests get cheaper at a higher rate.
            rate *= Math.Pow(Math.Min(3, wanted / (watchesBusiest ? shares[stage.Busiest] : shares.Average())), 1.3);
        }
        return rate;
    }

    private static string History(Customers customers, ShardView[] shards, double usual, int seed)
    {
        var (random, now) = (new Random(seed), (long)Run.UnixSeconds / HistoryStepSeconds);
        var rows = Enumerable.Range(-HistorySteps, HistorySteps).Select(step => string.Join(',', shards
            .Select(shard => $"{usual * customers.In(shard).Count() * (0.95 + (0.1 * random.NextDouble())):0.0}")
            .Prepend($"{HistoryStepSeconds * (now + step)}")));
        return string.Join('\n', rows.Prepend($"timestamp,{string.Join(',', shards.Select(each => $"s{each.Id}"))}"));
    }

    private static async Task RecordAsync(Run run, CustomerLoad load, long fromS, long toS)
    {
        var seconds = Enumerable.Range(0, (int)(toS - fromS)).Select(second => load.In(fromS + second)).ToArray();
        run.Record("Late %", 100.0 * seconds.Sum(second => second.Late) / seconds.Sum(second => second.Due));
        run.Record("Bad seconds", seconds.Count(second => 100 * second.Late > second.Due));
        var moves = Array.FindAll(await run.Cluster.MovesAsync(), move => move.StartedUnixMs >= 1000 * fromS);
        run.Record("Transfers", moves.Count(move => move.Kind == "leaderTransfer"));
        run.Record("Copies", moves.Count(move => move.Kind == "replicaMove"));
        var splits = (await run.Api.ReshardsAsync()).Reshards;
        run.Record("Splits", splits.Count(split => split.StartedUnixMs >= 1000 * fromS));
    }

    private Scenario Under(Peak peak, BalancerMode mode) =>
        new($"{peak.Name}, {mode.ToString().ToLowerInvariant()}", run => PlayAsync(run, peak, mode))
        {
            Cluster = new ClusterShape
            {
                Nodes = Nodes,
                Shards = 0,
                Replicas = peak.Replicas,
                HasDefaults = true,
                OnDisk = true,
                More = ["--capacity-cores", Testbed.Text(Cores), .. peak.NodeOptions],
            },
            Policy = BalancingPolicy.Default with { Mode = BalancerMode.Off },
        };

    private async Task PlayAsync(Run run, Peak peak, BalancerMode mode)
    {
        var (cluster, customers) = (run.Cluster, new Customers(run.Number, peak.Keys));
        var shards = await run.Api.ShardsAsync();
        foreach (var shard in shards)
        {
            using var leader = await cluster.Nodes.ConnectAsync(PeakStage.NodeOf(shard));
            foreach (var customer in customers.In(shard))
                customers.Fill(customer, leader);
        }
        using var load = new CustomerLoad(customers, cluster.Nodes.Ports[0], run.Number);
        var stage = new PeakStage(customers, shards, run.Number);
        await SendAsync(run, load, seconds: 10, _ => 40);
        var rate = await CalibrateAsync(run, load, peak, stage);
        if (peak.SharesRate && !_rates.TryAdd((peak, run.Number), rate))
            rate = _rates[(peak, run.Number)];
        if (peak.HasHistory)
            await cluster.ImportAsync(History(customers, shards, peak.Usual(rate), run.Number));
        // Joining a control group can take long enough to make the requests in progress late.
        cluster.LimitCpu(_ => Cores);
        await SendAsync(run, load, seconds: 8, _ => peak.Usual(rate));

        var startS = 2 * (((long)Run.UnixSeconds / 2) + 3);
        var policy = peak.Adapt(BalancingPolicy.Default with { Mode = mode }, stage, rate, startS);
        if (mode == BalancerMode.Reactive)
            policy = policy with { Triggers = policy.Triggers with { AgreeingSamples = 1 } };
        await cluster.SetPolicyAsync(policy);
        var demand = peak.Demand(stage, rate);
        await load.RunAsync(startS + peak.Counted.To + 2, RateOf, run.Stop);
        await RecordAsync(run, load, startS + peak.Counted.From, startS + peak.Counted.To);

        double RateOf(int customer, double nowS) => demand(customer, nowS - startS);
    }
}
