using System.Buffers;
using System.Text;
using ShardStore.Engine;
using ShardStore.MemoryStore;
using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Backup;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;
using ShardStore.Simulation.Nodes;
using ShardStore.Storage;
using ShardStore.Tests.Histories;

namespace ShardStore.Simulation;

/// <summary>Takes one consistent cut as the backup client does. Its contents must pass the checks of a transaction that
/// read all lists and accounts meanwhile.</summary>
internal sealed class BackupPlan(SimulatedCluster cluster, TransactionWorkload workload, int database)
{
    private const int RoundsMax = 100;

    private readonly long _id = cluster.World.NextStamp();
    private readonly DrawnRequest[] _reads = workload.ReadSnapshot();
    private readonly List<(ShardEntry Shard, IKeyValueStore Store)> _restored = [];
    private int _rounds;

    /// <summary>Other clients start at this moment, so that their transactions meet the pause.</summary>
    public required Action OnHeld { get; init; }

    public void Start() => Advance(CutStage.Prepare);

    private static IKeyValueStore Restore(ISnapshotSource snapshot)
    {
        var (engine, chunk) = (new MemoryStoreEngine(), new ArrayBufferWriter<byte>());
        using var receiver = engine.Receive("backup");
        for (var i = 0; i < snapshot.ChunkCount; i++, chunk.ResetWrittenCount())
        {
            snapshot.ReadChunk(i, chunk);
            receiver.WriteChunk(i, chunk.WrittenSpan);
        }
        receiver.Complete();
        return engine.Open("backup", out _);
    }

    private void Advance(CutStage stage) => AskAll(loop => loop.Cuts.Advance(_id, stage), progress =>
    {
        if (progress.Failure is not null || ++_rounds > RoundsMax)
        {
            cluster.World.Counters.Count("backups: cuts that failed");
            AskAll(loop => loop.Cuts.Advance(_id, CutStage.Release), _ => { });
            return;
        }
        if (progress.IsComplete && stage == CutStage.Hold)
            OnHeld();
        if (progress.IsComplete && stage == CutStage.Resume)
            AskAll(Download, _ => Check());
        else
            Advance(progress.IsComplete ? stage + 1 : stage);
    });

    /// <summary>If a node dies before it answers, the cut is abandoned as if its client had died.</summary>
    private void AskAll(Func<LoopCore, CutProgress> ask, Action<CutProgress> then)
    {
        var (nodes, answers) = (cluster.Alive.ToArray(), new List<CutProgress>());
        var count = nodes.Sum(node => node.Core!.Loops.Length);
        foreach (var node in nodes)
        {
            node.Later(cluster.World.Between(500, 40_000), () => node.OnEachLoop(loop =>
            {
                answers.Add(ask(loop));
                if (answers.Count == count)
                    cluster.World.Events.After(0, () => then(CutProgress.Of(answers)));
            }));
        }
    }

    private CutProgress Download(LoopCore loop)
    {
        foreach (var shard in loop.Cuts.Advance(_id, CutStage.Resume).Shards)
        {
            var answer = loop.Cuts.Take(_id, shard, KnownContent.None);
            using var snapshot = answer.Source!;
            try
            {
                _restored.Add((answer.Shard!, Restore(snapshot)));
            }
            catch (StorageCorruptException)
            {
                cluster.World.Counters.Count("backups: corrupt snapshots rejected");
            }
        }
        return loop.Cuts.Advance(_id, CutStage.Release);
    }

    private void Check()
    {
        if (_restored.Sum(each => each.Shard.LastSlot - each.Shard.FirstSlot + 1) < HashSlot.Count)
            return;
        cluster.World.Counters.Count("backups: cuts checked");
        foreach (var read in _reads)
        {
            var replies = new RespWriter();
            replies.WriteArrayHeader(read.Lines.Length);
            Array.ForEach(read.Lines, line => replies.WriteRaw(Execute(line)));
            var input = new ReadOnlySequence<byte>(replies.WrittenMemory);
            new RespReplyReader().TryRead(ref input, out var reply);
            read.Check(reply);
        }
    }

    private ReadOnlySpan<byte> Execute(string[] line)
    {
        var request = new ClientRequest(DetachedOwner.Instance);
        request.Prepare(protocol: 2);
        Array.ForEach(line, word => request.Arguments.Add(Encoding.ASCII.GetBytes(word)));
        request.Spec = ShardCommands.Table.Resolve(request.Arguments.List)!;
        request.Database = database;
        var slot = HashSlot.Of(request.Arguments[1]);
        var (_, store) = _restored.Single(each => each.Shard.FirstSlot <= slot && slot <= each.Shard.LastSlot);
        new ShardStateMachine(store, 0, 0).Read(request, nowMs: 0);
        return request.Reply.Written;
    }
}
