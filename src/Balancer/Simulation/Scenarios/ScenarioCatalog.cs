namespace ShardStore.Balancer.Simulation;

/// <summary>The generated loads. Each is about one thing, so that what a strategy is bad at can be told.</summary>
public static class ScenarioCatalog
{
    private const int HourSteps = 12;

    private static readonly ScenarioShape s_flat = new() { Curve = DayCurve.Flat };
    private static readonly ScenarioShape s_day = new();

    public static IReadOnlyList<Scenario> All { get; } =
        [.. Daily(), .. Changing(), .. Random(), .. Clusters(), .. Storage()];

    private static IEnumerable<Scenario> Daily() =>
    [
        new("steady", "constant load with little noise", s_flat),
        new("day", "a daily cycle in which all shards peak at the same time", s_day with { Phases = 1, Swing = 0.4 }),
        new("day-phases", "a daily cycle in which four groups of shards peak at different times", s_day),
        new("day-swing", "a daily cycle with twelve groups of shards that are almost idle at night",
            s_day with { Phases = 12, Swing = 0.95 }),
        new("office", "office hours in three time zones, with a steep rise each morning",
            s_day with { Curve = DayCurve.Office, Phases = 3 }),
        new("batch", "six groups of shards that take turns at a daily two-hour batch job",
            s_day with { Curve = DayCurve.Batch, Phases = 6 }),
        new("week", "a daily cycle with a third of the load on weekends; scoring starts on a Monday",
            s_day with { WeekendFactor = 0.35 }),
        new("crowd-daily", "a flash crowd of four times the load at the same hour each day",
            s_day with { Crowd = CrowdKind.Daily, Swing = 0.3 }),
    ];

    private static IEnumerable<Scenario> Changing() =>
    [
        new("large-writes", "a constant request rate, and six groups of shards that take turns at large writes",
            s_flat, DailyChanges.RulesForLargeWrites) { Changes = DailyChanges.LargeWrites },
        new("queues", "six groups of shards that take turns at filling and draining, on disks with little room",
            s_flat, rules => rules with { SizeSpread = 0.2 }) { Changes = DailyChanges.Queues },
        new("growth", "the load on a quarter of the shards grows by 8 % a day", s_day with { GrowthPerDay = 0.08 }),
        new("ramp", "the load on a fifth of the shards triples within hours",
            s_flat with { RampShare = 0.2 }),
        new("ramp-day", "a daily cycle, and the load on a fifth of the shards triples within hours",
            s_day with { RampShare = 0.2, Swing = 0.4 }),
        new("shift", "the load on a tenth of the shards jumps permanently to 2.5 times its level",
            s_flat with { ShiftShare = 0.1 }),
        new("crowd-surprise", "an unpredictable flash crowd of four times the load, once a day",
            s_day with { Crowd = CrowdKind.Surprise, Swing = 0.3 }),
        new("crowd-announced", "a daily flash crowd of four times the load that a load profile announces",
            s_day with { Crowd = CrowdKind.Announced, Swing = 0.3 }),
        new("hot-wanders", "a hot spot with a tenth of the load moves to another shard every four hours",
            s_flat with { HotShare = 0.1, HotSteps = 4 * HourSteps }),
    ];

    private static IEnumerable<Scenario> Random() =>
    [
        new("noise", "20 % noise that is independent in every step, with no other pattern",
            s_flat with { Noise = 0.2, NoiseMemory = 0 }),
        new("noise-lasting", "20 % noise that is correlated over about an hour",
            s_flat with { Noise = 0.2, NoiseMemory = 0.92 }),
        new("walk", "random walks", s_flat with { Walk = 0.04, LevelSpread = 0.2 }),
        new("bursts", "short bursts of four times the load", s_flat with { BurstChance = 0.004 }),
    ];

    private static IEnumerable<Scenario> Storage() =>
    [
        Limited("maxmemory", "one node has half the maxmemory of the others, and the data grows to 80 % of the total",
            StorageLimits.MaxMemory),
        Limited("mixed-disks", "one node has twice the disk of the others, and the data grows to 80 % of the total",
            StorageLimits.Disks),
        Limited("cache", "all nodes evict keys, and one has half the maxmemory of the others", StorageLimits.Cache),
        Limited("disk-reads", "the shards that two nodes lead are read from disk", StorageLimits.DiskReads),
        new("slow-disk", "a node's syncs take 50 ms from 10:00 to 14:00", s_flat, StorageLimits.Rules,
            events: start =>
            [
                new ClusterEvent(start + (10 * HourSteps), ClusterEventKind.SlowDisk, 1),
                new ClusterEvent(start + (14 * HourSteps), ClusterEventKind.DiskRecovers, 1),
            ]),
    ];

    private static Scenario Limited(
        string name, string text, Func<ClusterDesign, DemandTable, (ClusterDesign, ShardChanges)> limits) =>
        new(name, text, s_flat, StorageLimits.Rules) { Changes = limits };

    private static IEnumerable<Scenario> Clusters() =>
    [
        new("hot-shard", "one shard has a fifth of the total load, which no move can fix",
            s_day with { HotShare = 0.2, Swing = 0.3 }),
        new("skewed-load", "a few shards have most of the load", s_day with { LevelSpread = 1.1 }),
        new("skewed-sizes", "a few shards have most of the data", s_day, rules => rules with { SizeSpread = 1.5 }),
        new("writes", "almost only writes, so followers are nearly as busy as leaders",
            s_day, rules => rules with { ReadShare = (0, 0.1) }),
        new("mixed-nodes", "the largest node has three times the cores of the smallest",
            s_day, rules => rules with { CapacityRatio = 3 }),
        new("slow-node", "one node's processor is half as fast as the others",
            s_day with { Phases = 1, Swing = 0.2, LevelSpread = 0.2 },
            rules => rules with { FirstSpeed = 0.5, Load = 0.85 * rules.Load, ReadShare = (0.8, 0.95) }),
        new("one-entry", "all clients use the standalone port of one node, which cannot forward their daily peak",
            s_day with { Phases = 1, Swing = 0.5 },
            rules => rules with { FirstEntryShare = 1, PeakLoad = Math.Clamp(1.8 / rules.Nodes, 0.05, 0.6) }),
        new("distant-zone", "a lightly loaded cluster has its clients in one of three zones, and another is 80 ms away",
            s_flat, DistantZones.Rules) { Network = DistantZones.LocalClients },
        new("two-regions", "the clients of a lightly loaded cluster work in two zones by turns, 80 ms apart",
            s_flat, DistantZones.Rules)
        {
            Reshape = DistantZones.WithWorkingDays,
            Network = DistantZones.TwoWorkingDays,
        },
        new("drain", "a node is drained at 8:00", s_day,
            events: start => [new ClusterEvent(start + (8 * HourSteps), ClusterEventKind.Drain, 1)]),
        new("failure", "a node fails at 10:00 and returns four hours later", s_day,
            events: start =>
            [
                new ClusterEvent(start + (10 * HourSteps), ClusterEventKind.Fail, 1),
                new ClusterEvent(start + (14 * HourSteps), ClusterEventKind.Return, 1),
            ]),
        new("failure-replaced", "a node fails permanently at 10:00 and is drained an hour later", s_day,
            events: start =>
            [
                new ClusterEvent(start + (10 * HourSteps), ClusterEventKind.Fail, 1),
                new ClusterEvent(start + (11 * HourSteps), ClusterEventKind.Drain, 1),
            ]),
    ];
}
