using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Simulation.Nodes;

namespace ShardStore.Simulation.Jobs;

/// <summary>The CPU that one process reads from its machine. Executing enough requests to fill a node would take too
/// long, so the bulk of them is only counted in the shards' meters, beside those of the simulated clients.</summary>
internal sealed class SimulatedLoad(SampleClock clock) : INodeReadings
{
    private const long RequestMicros = 1_000;
    private const long FollowedWriteMicros = 250;
    private const double WriteShare = 0.2;
    private const double IdleCores = 0.02;

    /// <summary>What a request costs on all three replicas.</summary>
    private const double ClusterMicros = RequestMicros + (2 * WriteShare * FollowedWriteMicros);

    private readonly Dictionary<int, long> _servedUntilMicros = [];
    private double _cpuMicros;

    /// <summary>The requests per second that take so much CPU on all three replicas.</summary>
    public static double RequestsFor(double cores) => 1e6 * cores / ClusterMicros;

    /// <summary>One replica's part of the CPU that all three need.</summary>
    public static double ShareOf(bool isLeader) =>
        (isLeader ? RequestMicros : WriteShare * FollowedWriteMicros) / ClusterMicros;

    public NodeReading Read() => new(
        clock.MonotonicMicros, (long)(_cpuMicros + (IdleCores * clock.MonotonicMicros)), MemoryBytes: 0);

    public long CpuMicrosOf(in ShardTotals shard) => RequestMicros * (shard.Reads + shard.Writes);

    /// <summary>Counts the requests that a loop's replicas have served since the last call.</summary>
    /// <param name="coresOf">The CPU that all replicas of a shard need together.</param>
    public void Serve(LoopCore loop, ShardMap map, Func<ShardEntry, double> coresOf)
    {
        var (index, nowMicros) = (loop.Host.Options.Loop, clock.MonotonicMicros);
        // Clients do not wait for a loop that stands still.
        var micros = Math.Min(nowMicros - _servedUntilMicros.GetValueOrDefault(index, nowMicros), 2_000_000);
        _servedUntilMicros[index] = nowMicros;
        foreach (var replica in loop.Requests.Shards)
        {
            var requests = map.Shard(replica.Shard.ShardId) is { } shard ? coresOf(shard) * micros / ClusterMicros : 0;
            var isLeader = replica.Group.IsReadyLeader;
            _cpuMicros += requests * (isLeader ? RequestMicros : WriteShare * FollowedWriteMicros);
            for (var request = 0; isLeader && request < Math.Round(requests); request++)
            {
                if (request < WriteShare * requests)
                    replica.Shard.Meter.AddWrite(bytesIn: 100, bytesOut: 5);
                else
                    replica.Shard.Meter.AddRead(bytesIn: 20, bytesOut: 100);
            }
        }
    }
}
