namespace ShardStore.Balancer.Simulation;

/// <summary>Clusters with two zones that are 2 ms apart, and a third in another region, 80 ms from both.</summary>
internal static class DistantZones
{
    private const string Home = "z1";
    private const string Neighbor = "z2";
    private const string Distant = "z3";

    /// <summary>The part of the requests that a zone sends outside its working hours.</summary>
    private const double NightShare = 0.05;

    /// <summary>One zone must have room for all leaders.</summary>
    public static ClusterRules Rules(ClusterRules rules) =>
        rules with { Zones = 3, Load = 0.1, ReadShare = (0.7, 0.95) };

    /// <summary>All clients use the standalone ports of the first zone.</summary>
    public static ClusterDesign LocalClients(ClusterDesign design, DemandTable demand) =>
        Place(design, demand, (zone, _) => zone == Home ? 1 : 0);

    /// <summary>The first zone and the distant one each work for a third of the day, twelve hours apart. Both send the
    /// same few requests in between.</summary>
    public static ClusterDesign TwoWorkingDays(ClusterDesign design, DemandTable demand) => Place(
        design, demand, (zone, step) => zone == Neighbor ? 0 : IsWorking(zone, step, demand) ? 1 : NightShare);

    /// <summary>The demand of <see cref="TwoWorkingDays"/>, from one that is constant.</summary>
    public static DemandTable WithWorkingDays(DemandTable demand) => demand.Times(step =>
        NightShare + (IsWorking(Home, step, demand) || IsWorking(Distant, step, demand) ? 1 : NightShare));

    public static bool IsWorking(string zone, int step, DemandTable demand)
    {
        var hour = 24.0 * ((demand.FirstStep + step) % demand.SeasonSteps) / demand.SeasonSteps;
        return hour - (zone == Distant ? 12 : 0) is >= 2 and < 10;
    }

    /// <param name="design">Has three zones.</param>
    /// <param name="demand">Of the shards.</param>
    /// <param name="weightOf">How much of the demand enters in a zone at the start of a step.</param>
    private static ClusterDesign Place(ClusterDesign design, DemandTable demand, Func<string, int, double> weightOf)
    {
        var (zones, steps) = (design.Zones, Enumerable.Range(0, demand.Steps + 1));
        double[] perWeight =
        [
            .. steps.Select(step => Enumerable.Range(0, demand.Shards).Sum(shard => demand.Point(shard, step))
                / zones.Distinct().Sum(zone => weightOf(zone, step))),
        ];
        var points = Array.ConvertAll(zones, zone => steps
            .Select(step => (float)(perWeight[step] * weightOf(zone, step) / zones.Count(other => other == zone)))
            .ToArray());
        return design with
        {
            Shards = Array.ConvertAll(
                design.Shards, shard => shard with { WrittenBytes = (1 - shard.ReadShare) * shard.Bytes }),
            Regions = Array.ConvertAll(zones, zone => zone == Distant ? "far" : "near"),
            Links =
                [new(Home, Neighbor, 2000, 0), new(Home, Distant, 80_000, 40e6), new(Neighbor, Distant, 80_000, 40e6)],
            Entry = new SimulatedEntry([], ClusterDraw.EntryCosts)
            {
                Rates = new DemandTable(demand.Name, points, demand.HistorySteps, demand.StepSeconds)
                {
                    SeasonSteps = demand.SeasonSteps,
                    FirstStep = demand.FirstStep,
                    Jitter = demand.Jitter,
                    JitterSeed = ~demand.JitterSeed,
                },
            },
        };
    }
}
