using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Control.Migration;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Tests.Moves;

public sealed class CopySpeedTests
{
    private const long Gigabyte = 1_000_000_000;

    [Fact]
    public void The_speed_is_the_median_of_the_large_moves_under_the_present_limit()
    {
        var speed = new CopySpeed(shard => new ShardDemand(shard, 0, 100) { BytesInPerSecond = 5e6f });
        MigrationRecord[] moves = [Move(1000, 1), Move(Gigabyte, 10), Move(Gigabyte, 20), Move(Gigabyte, 100)];
        Assert.Null(speed.Observe(moves[..1], bytesPerSecondMax: 1e8, policySetMs: 0));
        Assert.Equal(55e6, speed.Observe(moves, bytesPerSecondMax: 1e8, policySetMs: 0));
        Assert.Equal(55e6, speed.Observe([], bytesPerSecondMax: 1e8, policySetMs: 200_000));
        Assert.Null(speed.Observe(moves, bytesPerSecondMax: 1e9, policySetMs: 200_000));
    }

    [Fact]
    public void A_copy_that_starts_again_makes_no_progress_until_it_is_further_than_before()
    {
        var (progress, peer) = (new CopyProgress(), new PeerStatus(2, Match: 0, Replicating: false));
        long[] received = [10, 50, 0, 10, 50, 60];
        Assert.Equal(
            [true, true, false, false, false, true],
            received.Select(bytes => progress.Advances(new(1, 1, 9, 9, [1], [], [2], [peer], bytes, 99, 0, 0), peer))
                .ToList());
    }

    private static MigrationRecord Move(long bytes, int seconds) => new()
    {
        Id = seconds,
        Kind = Balancer.MoveKind.ReplicaMove,
        Shard = 1,
        From = 1,
        To = 2,
        Stage = MigrationStage.Done,
        StartedMs = 0,
        StageSinceMs = 0,
        EndedMs = 1000 * seconds,
        Bytes = bytes,
    };
}
