using System.Diagnostics;
using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Serving;

/// <summary>One run of a batch that contains scripts.</summary>
internal sealed record ScriptRound(ClientBatch Batch, Term Term, ScriptAttempt Attempt)
{
    public ScriptOutcome Outcome { get; set; }

    /// <summary>The entry, if the outcome needs one.</summary>
    public ReadOnlyMemory<byte>[] Parts { get; set; } = [];

    public StorageCorruptException? Corruption { get; set; }
}

/// <summary>Executes batches with scripts on a leader's store, one at a time, and meters them. Owned by the loop.
/// </summary>
internal sealed class ScriptRunner(IShardLoop loop, ReplicaGroup group, ShardProposals proposals)
{
    private readonly Func<long> _nowMicros = () => loop.NowMicros;
    private ScriptBatch? _batch;

    private ShardReplica Shard { get; } = group.Shard!;

    private ScriptClock LoopClock => field ??= new ScriptClock(_nowMicros);

    private Func<long> ReadLoopClock => field ??= LoopClock.Read;

    public ScriptRound Begin(ClientBatch batch, ScriptBudget budget)
    {
        if (_batch?.Machine != Shard.Commands)
            _batch = new ScriptBatch(Shard.Commands, (int)loop.NextSeed());
        return new ScriptRound(batch, group.Raft.Term, new ScriptAttempt
        {
            Index = group.Raft.LastIndex.Value + 1,
            TimeMs = proposals.TimeMs,
            Budget = budget,
            NowMicros = budget == ScriptBudget.Short ? ReadLoopClock : _nowMicros,
            EntryBytesMax = Math.Min(loop.Options.EntryBytesMax, loop.Options.SlowEntryBytes),
            MemoryRefusal = loop.Admission.MemoryRefusal,
            DiskRefusal = loop.Admission.DiskRefusalOf(group),
            Quotas = loop.Admission.Quotas,
        });
    }

    /// <summary>May run in the background.</summary>
    public void Execute(ScriptRound round)
    {
        var (batch, started) = (round.Batch.Requests, Stopwatch.GetTimestamp());
        var clock = round.Attempt.Budget == ScriptBudget.Short ? LoopClock : null;
        clock?.Restart();
        try
        {
            round.Outcome = _batch!.Run(batch, round.Attempt);
            if (round.Outcome.NeedsEntry)
                round.Parts = proposals.Encode(batch[..round.Outcome.Count], round.Attempt.TimeMs);
        }
        catch (StorageCorruptException corruption)
        {
            round.Corruption = corruption;
        }
        clock?.Read();
        var pausedTicks = (long)((clock?.PausedMicros ?? 0) * (Stopwatch.Frequency / 1e6));
        var ticks = Math.Max(0, Stopwatch.GetTimestamp() - started - pausedTicks);
        Shard.Meter.AddCpuTicks(ticks);
        foreach (var request in batch)
            request.CpuTicks += ticks / batch.Count;
    }

    /// <summary>Completes a batch that has only read.</summary>
    public void Answer(ClientBatch batch)
    {
        group.Leased!.NoteRead();
        foreach (var request in batch.Requests)
            Shard.Meter.AddRead(request.PayloadBytes, request.Reply.Length);
        batch.OnOver();
    }

    /// <summary>Another replica will take over. Without one, the requests fail when they have been held too long.
    /// </summary>
    public void Abandon(ClientBatch batch, StorageCorruptException corruption)
    {
        batch.OnLost();
        loop.Damage.Report(group, corruption);
    }
}
