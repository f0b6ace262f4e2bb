using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Learning;

namespace ShardStore.Balancer.Simulation;

/// <summary>The measured points of each day under one fixed setting.</summary>
public sealed record FixedRun(TuningKnobs Setting, IReadOnlyList<double> Days)
{
    public double Points => LearningTrial.Score(Days);
}

/// <summary>Compares an agent that starts without knowledge with a grid of fixed settings on one cluster.</summary>
public sealed record LearningTrial(string Load, int Seed, string Policy, HiddenKind Hidden)
{
    /// <summary>The days that are left to the agent for learning, if a run is longer than that.</summary>
    public const int LearningDays = 3;

    /// <summary>The fixed thresholds, relative to the true knee, and the fixed prices of moves.</summary>
    private static readonly double[] s_offsets = [-0.04, -0.02, 0, 0.02];
    private static readonly double[] s_prices = [1, 3, 9];

    /// <summary>The first one is the untuned planner.</summary>
    public required IReadOnlyList<FixedRun> Fixed { get; init; }

    /// <summary>The agent's measured points of each day.</summary>
    public required IReadOnlyList<double> Days { get; init; }

    /// <summary>What the agent knew at the end.</summary>
    public required LearningState State { get; init; }

    /// <summary>The hidden properties at the end.</summary>
    public required HiddenProperties Truth { get; init; }

    public double Points => Score(Days);

    public FixedRun Untuned => Fixed[0];

    /// <summary>The best fixed setting in hindsight.</summary>
    public FixedRun Best => Fixed.MinBy(run => run.Points)!;

    /// <summary>Runs one trial for each cluster, policy and kind.</summary>
    public static IReadOnlyList<LearningTrial> Run(
        SimulationCase made, IReadOnlyList<NamedPolicy> policies, IReadOnlyList<HiddenKind> kinds,
        Func<DemandForecaster> forecaster, Action advanced)
    {
        var setups = made.Clusters.Zip(made.Seeds).SelectMany(_ => policies, (drawn, policy) =>
            (Seed: drawn.Second, policy.Name, Lanes: new Lanes(policy.Under(drawn.First) with { Hidden = kinds })))
            .ToList();
        new SimulationRun(made.Demand, setups.SelectMany(setup => setup.Lanes.All)).Run(forecaster, advanced);
        return
        [
            .. setups.SelectMany(setup => setup.Lanes.Agents.Select(
                (agent, i) => new LearningTrial(made.Demand.Name, setup.Seed, setup.Name, kinds[i])
                {
                    Fixed = setup.Lanes.Grid.ConvertAll(run => new FixedRun(run.Setting, run.Lane.Clients[i].Days)),
                    Days = agent.Clients[0].Days,
                    State = agent.Agent!.State,
                    Truth = agent.Clients[0].HiddenOn(agent.Clients[0].Days.Count - 1),
                })),
        ];
    }

    internal static double Score(IReadOnlyList<double> days) =>
        days.Skip(days.Count > LearningDays ? LearningDays : 0).Sum();

    /// <summary>Hidden properties do not change what the planner does with a fixed setting, so each setting is
    /// simulated once and scored for every kind. Each kind needs its own agent.</summary>
    private sealed class Lanes
    {
        public Lanes(SimulatedCluster cluster)
        {
            foreach (var kind in cluster.Hidden)
                Agents.Add(new(cluster with { Hidden = [kind] }, SimulatedStrategy.Learned, timeline: null));
            var settings =
                from agent in Agents
                from offset in s_offsets
                from price in s_prices
                let threshold = Math.Round(agent.Clients[0].HiddenOn(day: 1).Knee + offset, 2)
                select new TuningKnobs(threshold, price, price).Within(cluster.Policy);
            foreach (var setting in settings.Prepend(TuningKnobs.Neutral).Distinct())
            {
                var tuned = cluster with { Policy = cluster.Policy with { Tuning = setting } };
                Grid.Add((setting, new SimulationLane(tuned, SimulatedStrategy.Predictive, timeline: null)));
            }
        }

        public List<SimulationLane> Agents { get; } = [];

        public List<(TuningKnobs Setting, SimulationLane Lane)> Grid { get; } = [];

        public IEnumerable<SimulationLane> All => Agents.Concat(Grid.Select(run => run.Lane));
    }
}
