namespace ShardStore.Balancer.Tests;

/// <summary>Draws overloaded clusters that are known to have a solution: their skewed load is scaled so that a
/// placement which a random search has found fills no node beyond 77%.</summary>
internal sealed class PlantedRelief
{
    private const double PlantedPeak = 0.77;
    private const double MeanMax = 0.75;
    private const int SearchStepsPerShard = 200;

    private readonly Random _random;
    private readonly string _zones;
    private readonly double[] _cores;

    private PlantedRelief(int seed, bool hasFewShards)
    {
        _random = new Random(seed);
        var nodes = _random.Next(4, hasFewShards ? 13 : 25);
        var zones = hasFewShards || _random.Next(2) == 0 ? 3 : 1;
        _zones = string.Concat(Enumerable.Range(0, nodes).Select(node => (char)('a' + (node % zones))));
        _cores = [.. Enumerable.Range(0, nodes).Select(_ => _random.Next(12) == 0 ? 2.0 : 1)];
    }

    /// <param name="hasFewShards">Three zones and one or two shards per node, where single moves help least.</param>
    public static OverloadedCluster Draw(int seed, bool hasFewShards, SplitMode splits)
    {
        var draw = new PlantedRelief(seed, hasFewShards);
        while (true)
        {
            var shards = draw.Shards(draw._cores.Length * draw._random.Next(1, hasFewShards ? 3 : 9));
            if (draw.LoadsOf(shards).Max() > 0.85)
                return new OverloadedCluster(draw._zones, draw._cores, shards, splits);
        }
    }

    private DrawnShard[] Shards(int count)
    {
        var followerShare = 0.5 * _random.NextDouble();
        DrawnShard[] shards = [.. Enumerable.Range(0, count).Select(_ => Math.Exp(2 * _random.NextDouble()))
            .Select(load => new DrawnShard(load, followerShare * load, Place()))];
        var mean = double.Lerp(0.5, MeanMax, _random.NextDouble());
        var scale = Math.Min(
            PlantedPeak / BestPeak([.. shards]),
            mean * _cores.Sum() / shards.Sum(shard => shard.Leader + (2 * shard.Follower)));
        return [.. shards.Select(shard => new DrawnShard(scale * shard.Leader, scale * shard.Follower, shard.Nodes))];
    }

    private double BestPeak(DrawnShard[] shards)
    {
        var best = Unevenness();
        for (var step = 0; step < SearchStepsPerShard * Math.Min(shards.Length, 24); step++)
        {
            var at = _random.Next(shards.Length);
            var old = shards[at];
            shards[at] = old with { Nodes = Place() };
            if (Unevenness() is var now && now <= best)
                best = now;
            else
                shards[at] = old;
        }
        return LoadsOf(shards).Max();

        double Unevenness() => LoadsOf(shards).Sum(load => load * load * load * load);
    }

    private double[] LoadsOf(DrawnShard[] shards)
    {
        var loads = new double[_cores.Length];
        foreach (var (leader, follower, nodes) in shards)
        {
            foreach (var node in nodes)
                loads[node - 1] += (node == nodes[0] ? leader : follower) / _cores[node - 1];
        }
        return loads;
    }

    private int[] Place()
    {
        int[] nodes = [.. Enumerable.Range(1, _cores.Length)];
        _random.Shuffle(nodes);
        return _zones.Contains('b') ? [.. nodes.DistinctBy(node => _zones[node - 1])] : nodes[..3];
    }
}
