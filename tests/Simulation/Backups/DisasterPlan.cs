using System.Text;
using ShardStore.Node.Control.Recovery;
using ShardStore.Node.Shards.Replication;
using ShardStore.Resp;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Backups;

/// <summary>Ends a run with a fault that loses acknowledged writes: all disks are set back to an earlier copy, or most
/// nodes are lost for good. The cluster must be at rest, and the checks that forbid such losses must be over.</summary>
internal sealed class DisasterPlan(SimulatedCluster cluster, ArchivePlan archive)
{
    private const long SettleMicrosMax = 40_000_000;

    /// <summary>Covers how a node's time drifts between two looks at the machine's clock.</summary>
    private const long DriftMs = 20;

    private readonly SimulatedWorld _world = cluster.World;

    private long NowMs => SimulatedClock.TrueMs(_world);

    public void Run(bool withReshards)
    {
        foreach (var node in cluster.Nodes)
            (node.Started, node.Turned, node.Clock.WallSkewMs) = (_ => { }, archive.Look, 0);
        if (_world.Chance(0.35))
            SetDisksBack();
        else
            LoseMajority(withReshards);
    }

    private void Wait(int leastMs, int belowMs) =>
        _world.Events.RunUntil(_world.NowMicros + (_world.Random.Next(leastMs, belowMs) * 1000L));

    private void RestartAll(Action<SimulatedNode> meanwhile)
    {
        foreach (var node in cluster.Present)
        {
            node.Crash(losesPower: false, "its disk is copied or replaced");
            meanwhile(node);
        }
        // No message is in transit for as long as it takes to replace a disk.
        Wait(600, 700);
        foreach (var node in cluster.Present)
            node.Start();
    }

    /// <summary>While the repository is away, the new logs may pass the archived ones, even in the same terms.
    /// </summary>
    private void SetDisksBack()
    {
        var snapshots = new Dictionary<SimulatedNode, Action>();
        RestartAll(node => snapshots[node] = node.Disk.Snapshot());
        archive.Client.Start(pauseMicrosMax: 200_000);
        Wait(1_000, 3_500);
        _world.Counters.Count("fault: disks set back");
        RestartAll(node => node.SetBack(snapshots[node]));
        archive.History.Forget();
        archive.Client.Start(pauseMicrosMax: 100_000);
        archive.Bucket.FailureShare = _world.Chance(0.8) ? 1 : 0;
        Wait(1_000, 4_000);
        archive.Heal();
        archive.Check(NowMs, mayDiverge: true);
        _world.Counters.Count($"continuous backup: {(archive.HasDiverged ? "stopped" : "continued")} after a setback");
    }

    private void LoseMajority(bool withReshards)
    {
        var nodes = cluster.Present.ToArray();
        _world.Random.Shuffle(nodes);
        var lost = nodes[.._world.Random.Next(2, nodes.Length)];
        var (reshards, moves) = (new ReshardPlan(cluster), new MovePlan(cluster));
        if (withReshards)
            reshards.Start();
        else
            moves.Start();
        archive.Client.Start(pauseMicrosMax: 100_000);
        Wait(700, 2_500);
        // Replicas that have fallen behind make the loss real.
        archive.Client.Start(pauseMicrosMax: 20_000);
        foreach (var node in nodes.Except(lost))
        {
            foreach (var group in node.Core!.Hosts.Groups.Where(_ => _world.Chance(0.4)))
                cluster.Network.Deaf.Add((node.Number, group.Id));
        }
        Wait(1, 300);
        _world.Counters.Count("fault: majority lost for good");
        Array.ForEach(lost, node => node.Retire("lost for good"));
        cluster.Network.Deaf.Clear();
        reshards.Stop();
        moves.Stop();
        archive.Client.Stop();
        if (_world.Chance(0.3))
            RestartAll(_ => { });
        Wait(500, 1_500);
        archive.History.Forget();
        var forecast = new RecoveryOperator(cluster, lost).Recover();
        AwaitService();
        // From now on, a restore must reproduce the halves of transactions that the recovery has left.
        archive.Client.Receipts.RemoveAll(receipt => !CheckLoss(receipt, forecast));
        archive.Check(NowMs);
        if (archive.History.DoClocksAgree)
            Return(lost);
    }

    private ReplicaGroup? LeaderOf(byte[] key) => cluster.Alive
        .Select(node => node.GroupOf(Encoding.ASCII.GetString(key)))
        .FirstOrDefault(group => group is { IsReadyLeader: true, IsServing: true, Applier.IsBusy: false }
            && group.Raft.AppliedIndex == group.Raft.LastIndex && group.Shard!.Commands.Intents.All.Length == 0);

    private void AwaitService()
    {
        var deadline = _world.NowMicros + SettleMicrosMax;
        var keys = archive.Client.Receipts.SelectMany(receipt => receipt.Keys);
        while (keys.FirstOrDefault(key => LeaderOf(Encoding.ASCII.GetBytes(key)) is null) is { } key)
        {
            if (_world.NowMicros > deadline)
            {
                new Checks.Convergence(cluster).NoteGroups();
                SimulatedWorld.Fail($"after the recovery, the shard of {key} has no leader or keeps its locks");
            }
            Wait(100, 200);
        }
    }

    /// <summary>Returns whether the write is either complete or lost.</summary>
    private bool CheckLoss(Receipt receipt, LossForecast forecast)
    {
        var count = receipt.CountIn(key => LeaderOf(key)!.Machine.Store);
        if (count == 0 && receipt.AcknowledgedMs is { } acknowledgedMs)
        {
            _world.Counters.Count("recovery: acknowledged writes lost");
            if (acknowledgedMs < receipt.Keys.Min(key => SafeUntilMs(key, forecast.Plan)))
                SimulatedWorld.Fail($"the recovery has lost {receipt} at {acknowledgedMs}, which its plan keeps");
        }
        if (count == 0 || count == receipt.Keys.Length)
            return true;
        // A checkpoint may have replaced the step that has the applied keys. The plan then names the missing ones.
        var named = forecast.Incomplete.SelectMany(each => Array.Exists(each.Applied, trace => trace.Keys.Count > 0)
            ? each.Applied : each.Missing).SelectMany(trace => trace.Keys);
        var isNamed = named.Any(key => receipt.Keys.Contains(Encoding.ASCII.GetString(key)));
        _world.Counters.Count("recovery: incomplete transactions named", isNamed ? 1 : 0);
        if (!isNamed && !forecast.IsPartial && archive.History.DoClocksAgree)
            SimulatedWorld.Fail($"the recovery has kept half of {receipt}, which its plan does not name");
        return false;
    }

    /// <summary>The operator's plan allows for any clocks that agree, and this only for those of the run.</summary>
    private long SafeUntilMs(string key, RecoveryPlan plan)
    {
        var slot = HashSlot.Of(Encoding.ASCII.GetBytes(key));
        var shard = plan.Shards.FirstOrDefault(
            each => !each.IsParent && each.Range.FirstSlot <= slot && slot <= each.Range.LastSlot);
        return shard is null ? long.MaxValue
            : shard.IsEmpty ? 0 : shard.LastMs - archive.History.ClockErrorMs - DriftMs;
    }

    /// <summary>The lost nodes reach each other and the repository, but no survivor.</summary>
    private void Return(SimulatedNode[] lost)
    {
        archive.OnLost = node =>
        {
            _world.Counters.Count("recovery: lost nodes stopped by the repository");
            node.Retire("the repository lists it as lost");
        };
        foreach (var node in lost)
        {
            foreach (var other in cluster.Nodes.Except(lost))
            {
                cluster.Network.Block(node.Number, other.Number);
                cluster.Network.Block(other.Number, node.Number);
            }
            (node.IsAbsent, node.Turned) = (false, (_, _) => { });
            node.Start();
        }
        Wait(300, 400);
        if (Array.Find(lost, node => node.Core?.Backup is { Progress: not null, IsFencePending: false }) is { } zombie)
            SimulatedWorld.Fail($"node {zombie.Number} serves again, although the recovery has declared it lost");
    }
}
