using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Hosting;

/// <summary>Plans a relief, and runs that move, a split and a merge on scratch metadata. JSON and LINQ code over
/// value types cannot be fully precompiled, so the first real one would otherwise make every node compile hundreds of
/// methods, all at the same moment and just when it is short of CPU.</summary>
internal static class CodeWarmUp
{
    private const int Nodes = 3;

    /// <summary>A node that has just started needs its CPU for elections and for catching up.</summary>
    private static readonly TimeSpan s_delay = TimeSpan.FromSeconds(10);

    public static async Task RunLaterAsync(IPEndPoint? admin, CancellationToken stop)
    {
        await Task.Delay(s_delay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stop.IsCancellationRequested)
            return;
        Run();
        if (admin is not null)
            await AdminWarmUp.RunAsync(admin, stop);
        // Loading ONNX Runtime takes up to 150 ms of CPU in one step, which makes requests late on less than a core.
        // Such a node loads it now, because it will have clients once its history is long enough for the model.
        if (BackgroundPool.Shared.Cores < 1 && !stop.IsCancellationRequested)
            LoadForecastLibrary(stop);
    }

    /// <summary>Returns the scratch metadata.</summary>
    public static MetaState Run()
    {
        var change = Bootstrap();
        Move(change, PlanRelief() with { Shard = new ShardId(1), To = new NodeId(2) });
        Reshard(change, new StartReshard(ReshardKind.Split, Shards: [1], Cuts: [1000], Reason: ""));
        Reshard(change, new StartReshard(ReshardKind.Merge, Shards: [2, 3], Cuts: [], Reason: ""));

        var status = new ShardStatus(1, 1, 1, 1, [1], [], [], [new PeerStatus(1, 1, true)], 0, 0, 0, 0);
        var reply = new ControlReply { Ok = true, Status = status, Copy = new CopyStatus(), Reply = [0] };
        RoundTrip(reply, ControlJson.Default.ControlReply);
        return change.State;
    }

    private static void LoadForecastLibrary(CancellationToken stop)
    {
        var pacer = new RoundPacer(isAwaited: static () => true);
        LstmForecaster.WarmUp(() =>
        {
            if (!stop.IsCancellationRequested)
                pacer.Pause();
        });
    }

    private static Recommendation PlanRelief()
    {
        NodeId[] nodes = [.. Enumerable.Range(1, Nodes).Select(node => new NodeId(node))];
        var second = new ClusterSnapshot
        {
            Nodes = [.. nodes.Select(node => new NodeLoad
            {
                Id = node,
                CapacityCores = 1,
                Used = new ResourceAmounts(CpuCores: node == nodes[0] ? 1 : 0, 0, 0, 0),
                Utilization = new ResourceFractions(Cpu: node == nodes[0] ? 1 : 0, 0, 0, 0),
                UnservedShare = node == nodes[0] ? 0.5 : 0,
            })],
            Shards = [.. Enumerable.Range(1, Nodes).Select(shard => new ShardLoad
            {
                Id = new ShardId(shard),
                Replicas = [.. nodes.Select(node => new Balancer.ShardReplica(node, IsVoter: true))],
                Leader = nodes[0],
                Demand = new Balancer.ShardDemand(ReadsPerSecond: 10_000, 0, 0),
                AttributedCpuCores = 0.3,
            })],
        };
        Invariant.Check(Planner.Relieve(second, nowMs: 1, seed: 1).Any(), "a saturated node is relieved");
        // No move can take this much load off the node, so the round also searches for chains.
        var overload = second with
        {
            Nodes = second.Nodes.SetItem(0, second.Nodes[0] with
            {
                Used = new ResourceAmounts(CpuCores: 2, 0, 0, 0),
                Utilization = new ResourceFractions(Cpu: 2, 0, 0, 0),
                RecentCpu = [.. Enumerable.Repeat(2.0, CpuSmoothing.Samples)],
            }),
        };
        return Planner.Decide(overload, nowMs: 1, seed: 1).Recommendations
            .First(row => row is { Kind: MoveKind.LeaderTransfer, SwappedFor: null });
    }

    private static MetaChange Bootstrap()
    {
        var change = new MetaChange(new MetaState(), new DiscardingWriter(), Index: 1, NowMs: 1);
        change.Set(new ClusterRecord("", 1, 1, 2, 1, 1) { FoundingNodes = Nodes });
        for (var node = 1; node <= Nodes; node++)
            change.Set(new NodeRecord(node, "", "", "", 0, 0, 0, "", 1, false) { Level = CommandLevel.Current });
        foreach (var shard in BootstrapLayout.Shards(new FoundCluster("", Nodes, Shards: 1, Replicas: Nodes)))
            change.Set(shard);
        return change;
    }

    private static void Move(MetaChange change, Recommendation row)
    {
        var proposal = new NewProposal(ProposedMove.Of(row), IsDrain: false);
        RecommendationLedger.Note(change, RoundTrip(new NoteProposals([proposal], Gone: [0])));
        var start = RecommendationKeeper.StartOf(row, method: "", needsApproval: false);
        var id = MigrationLedger.Start(change, RoundTrip(start)).Id;
        foreach (var next in new[] { MigrationStage.SwitchingOver, MigrationStage.Done })
        {
            var advance = new AdvanceMigration(id, change.State.Migrations[id].Stage, next, 0, 0, "");
            MigrationLedger.Advance(change, RoundTrip(advance));
        }
        RecommendationLedger.Judge(change, RoundTrip(new JudgeRecommendation(Id: 1, new MoveOutcome(MoveHelp.Yes))));
    }

    private static void Reshard(MetaChange change, StartReshard start)
    {
        var id = ReshardLedger.Start(change, RoundTrip(start)).Id;
        var children = change.State.Reshards.Records[id].Children;
        var history = new SlotHistory(seasonMs: 1);
        history.Add(unixMs: 0, new float[Shards.Routing.ShardMap.SlotCount]);
        RoundTrip(SlotLoadQuery.LoadByHour.WriteRequest([.. children]), ControlJson.Default.ControlRequest);
        var reply = SlotLoadQuery.LoadByHour.WriteReply(SlotLoadQuery.Read([.. children], history.ByHour));
        var loads = SlotLoadQuery.Sum(
            [SlotLoadQuery.LoadByHour.ReadReply(reply).Value], children.Length * SlotHistory.Hours);
        var measures = SlotLoadQuery.SharesOf(children, loads).Select(shares => new ChildMeasures(0, shares));
        for (var stage = ReshardStage.Copying; stage < ReshardStage.Done; stage++)
        {
            var advance = new AdvanceReshard(id, stage, stage + 1) { Children = [.. measures] };
            ReshardLedger.Advance(change, RoundTrip(advance));
        }
    }

    private static T RoundTrip<T>(T command) where T : MetaCommand =>
        (T)RoundTrip(new MetaEnvelope(0, command), MetaJson.Default.MetaEnvelope).Command;

    private static T RoundTrip<T>(T value, JsonTypeInfo<T> type) =>
        JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(value, type), type)!;

    private sealed class DiscardingWriter : IRecordWriter
    {
        public void Put(
            KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
        {
        }

        public bool Delete(KeySpace space, ReadOnlySpan<byte> key, ulong sequence) => false;
    }
}
