using ShardStore.Balancer;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Scenarios.Peaks;

/// <summary>A course of the customers' demand. Its size is one rate, which a calibration finds.</summary>
internal abstract class Peak
{
    /// <summary>Requests per second of a customer without a peak.</summary>
    protected const double UsualRate = 15;

    public static IReadOnlyList<Peak> All { get; } =
    [
        new Sale { Name = "sale" },
        new Sale { Name = "launch", HasHistory = false },
        new Sale { Name = "copy", Replicas = 1, Keys = 25_000 },
        new Jobs { Name = "jobs", HasHistory = false },
        new Calm { Name = "calm" },
    ];

    public required string Name { get; init; }
    public bool HasHistory { get; init; } = true;
    public int Replicas { get; init; } = 3;

    /// <summary>Of each customer.</summary>
    public int Keys { get; init; } = 6_250;

    public virtual string[] NodeOptions => [];

    /// <summary>All modes get the rate that was calibrated for the first one.</summary>
    public virtual bool SharesRate => true;

    /// <summary>The seconds after the start whose requests count.</summary>
    public abstract (int From, int To) Counted { get; }

    /// <summary>The load that the calibration sends for a rate, and the share of their CPU that the watched nodes
    /// should need for it.</summary>
    public abstract (Func<int, double, double> RateOf, bool WatchesBusiest, double Share) Probe(PeakStage stage);

    /// <summary>A customer's rate in the imported history.</summary>
    public virtual double Usual(double rate) => UsualRate;

    /// <summary>Returns each customer's requests per second, by the seconds since the start.</summary>
    public abstract Func<int, double, double> Demand(PeakStage stage, double rate);

    public virtual BalancingPolicy Adapt(BalancingPolicy policy, PeakStage stage, double rate, long startS) => policy;

    /// <summary>The customers of one node suddenly need 150% of it, which a profile announces.</summary>
    private sealed class Sale : Peak
    {
        private const int NoticeSeconds = 60;

        public override (int From, int To) Counted => (0, NoticeSeconds + 30);

        public override (Func<int, double, double>, bool, double) Probe(PeakStage stage) =>
            ((customer, rate) => UsualRate + (stage.IsOnBusiest(customer) ? rate : 0), true, 1.5);

        public override Func<int, double, double> Demand(PeakStage stage, double rate) => (customer, seconds) =>
            UsualRate + (seconds >= NoticeSeconds && stage.IsOnBusiest(customer) ? rate : 0);

        public override BalancingPolicy Adapt(BalancingPolicy policy, PeakStage stage, double rate, long startS)
        {
            var start = $"{DateTimeOffset.FromUnixTimeSeconds(startS + NoticeSeconds):s}Z";
            var sale = new UsageEvent { Name = "sale", Start = start, Minutes = 10, Factor = 1 + (rate / UsualRate) };
            var profile = new UsageProfile { Shards = [.. stage.ShardsOfBusiest], Events = [sale] };
            return policy with { Profiles = [profile] };
        }
    }

    /// <summary>Seven customers run jobs at fixed times of a short day, three at once. Two of them barely saturate a
    /// node.</summary>
    private sealed class Jobs : Peak
    {
        private const int StepSeconds = 2, JobSeconds = 10, DaySeconds = 80;

        public override string[] NodeOptions =>
            ["--forecast-step-seconds", $"{StepSeconds}", "--forecast-season-steps", $"{DaySeconds / StepSeconds}"];

        public override (int From, int To) Counted => (3 * DaySeconds, 5 * DaySeconds);

        public override (Func<int, double, double>, bool, double) Probe(PeakStage stage) =>
            ((customer, rate) => UsualRate + (customer % 12 == 0 ? rate : 0), false, 0.62);

        public override Func<int, double, double> Demand(PeakStage stage, double rate)
        {
            var random = new Random(stage.Seed);
            var owners = Draw(Customers.All.Where(customer => customer % 2 == 0), 7);
            int[][] jobs = [.. Enumerable.Range(0, DaySeconds / JobSeconds).Select(_ => Draw(owners, 3))];
            return (customer, seconds) => UsualRate
                + (jobs[(int)(seconds + DaySeconds) % DaySeconds / JobSeconds].Contains(customer) ? rate : 0);

            int[] Draw(IEnumerable<int> from, int count) => [.. from.OrderBy(_ => random.Next()).Take(count)];
        }

        public override BalancingPolicy Adapt(BalancingPolicy policy, PeakStage stage, double rate, long startS) =>
            policy with
            {
                Triggers = policy.Triggers with { HorizonMinutes = 12 * StepSeconds / 60.0 },
                Limits = policy.Limits with
                {
                    CooldownSeconds = 2 * StepSeconds,
                    LeaderCooldownSeconds = 1,
                    SettleSeconds = 5,
                },
            };
    }

    /// <summary>The load is even, noisy and near the threshold, so there is nothing to gain.</summary>
    private sealed class Calm : Peak
    {
        /// <summary>A machine's speed drifts enough for an old rate to saturate all nodes.</summary>
        public override bool SharesRate => false;

        public override (int From, int To) Counted => (0, 90);

        public override (Func<int, double, double>, bool, double) Probe(PeakStage stage) =>
            ((_, rate) => rate, false, 0.72);

        public override double Usual(double rate) => rate;

        public override Func<int, double, double> Demand(PeakStage stage, double rate)
        {
            var random = new Random(stage.Seed);
            double[][] noise = [.. Customers.All.Select(
                _ => Enumerable.Range(0, Counted.To).Select(_ => 0.4 + (1.2 * random.NextDouble())).ToArray())];
            return (customer, seconds) => rate * noise[customer][(int)Math.Max(0, seconds) / 3];
        }
    }
}

/// <summary>Where the customers are when a peak begins.</summary>
internal sealed class PeakStage
{
    private readonly HashSet<int> _onBusiest;

    public PeakStage(Customers customers, IEnumerable<ShardView> shards, int seed)
    {
        var busiest = shards.GroupBy(shard => shard.Leader!).MaxBy(led => led.SelectMany(customers.In).Count())!;
        (Seed, Busiest, ShardsOfBusiest) = (seed, NodeOf(busiest.First()), [.. busiest.Select(shard => shard.Id)]);
        _onBusiest = [.. busiest.SelectMany(customers.In)];
    }

    public int Seed { get; }

    /// <summary>The index of the node that leads the most customers.</summary>
    public int Busiest { get; }

    public int[] ShardsOfBusiest { get; }

    public static int NodeOf(ShardView shard) => int.Parse(shard.Leader![1..], provider: null) - 1;

    public bool IsOnBusiest(int customer) => _onBusiest.Contains(customer);
}
