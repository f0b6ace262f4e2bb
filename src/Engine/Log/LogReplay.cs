using System.Buffers;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Applies a shard's log to a store outside a Raft group, for a restore, a standby or a forced recovery.
/// </summary>
public sealed class LogReplay(ShardStateMachine shard, ulong appliedIndex)
{
    private const int CopiedKeysPerStep = 256;

    private readonly EntryParts _parts = new();
    private readonly Dictionary<long, long> _recentDecisions = [];
    private ulong _firstPart;

    public ShardStateMachine Shard => shard;

    /// <summary>A decision still counts if an entry from this time on has deleted it.</summary>
    public long DecisionsSinceMs
    {
        get;
        set
        {
            field = value;
            foreach (var (id, _) in _recentDecisions.Where(decision => decision.Value < value))
                _recentDecisions.Remove(id);
        }
    } = long.MaxValue;

    /// <summary>The first part of a large entry whose last part is still to come, or 0.</summary>
    public ulong PartsIndex => _parts.IsEmpty ? 0 : _firstPart;

    /// <summary>The transactions that this shard has decided to commit.</summary>
    public IEnumerable<long> Decisions => _recentDecisions.Keys.Union(DecisionsAmong(shard.Intents.All));

    public ulong Index { get; private set; } = appliedIndex;

    /// <summary>Fills a closed shard from its sealed parents, and returns what its Open entry would contain.</summary>
    public ShardOpening Inherit(ShardRange range, IReadOnlyList<ShardStateMachine> parents)
    {
        var import = new CopyImport(shard.Store, parents.Count);
        for (var place = 0; place < parents.Count; place++)
        {
            Invariant.Check(parents[place].Lifecycle.IsSealed, "a shard inherits only from sealed parents");
            var copy = new RangeCopy(range);
            for (var scan = new CopyScan(parents[place].Store, [copy]); !scan.IsOver;)
            {
                scan.Step(CopiedKeysPerStep);
                import.Import(place, copy.Take());
            }
        }
        shard.Store.Deletions.Inherit(parents.Select(static parent => parent.Store.Deletions));
        return new ShardOpening(
            parents.Max(parent => parent.ClockMs), parents.Max(parent => parent.Lifecycle.VersionEnd),
            shard.Store.ContentHash);
    }

    /// <summary>Applies the next entry, whose payload is empty if it only concerns Raft. If the entry is later than
    /// <paramref name="untilMs"/>, it returns false instead, and the replay can continue with the same entry.</summary>
    public bool TryApply(ReadOnlyMemory<byte> payload, long untilMs = long.MaxValue)
    {
        var isPart = EntryParts.IsPart(payload.Span);
        if (isPart && EntryParts.IsLast(payload.Span) && shard.Lifecycle.IsServing && _parts.TimeMs > untilMs)
            return false;
        payload = AddPart(Index + 1, payload);
        if (shard.Lifecycle.IsServing && EntryCodec.TimeOf(payload.Span) > untilMs)
            return false;
        Index++;
        var intents = shard.Intents.All;
        if (!payload.IsEmpty && EntryCodec.KindOf(payload.Span) != ShardEntryKind.Marker)
            shard.Apply(Index, payload.Span, waiting: null);
        if (shard.ClockMs >= DecisionsSinceMs && intents.Length > 0)
            RememberDecisions(DecisionsAmong(intents), shard.ClockMs);
        return true;
    }

    /// <summary>Repeats an entry from an earlier <see cref="PartsIndex"/> up to <see cref="Index"/>, because a store
    /// does not contain the parts of an unfinished entry.</summary>
    public void Recall(ulong index, ReadOnlyMemory<byte> payload) => AddPart(index, payload);

    /// <summary>Adds decisions that existed until a time, such as those of the parents.</summary>
    public void RememberDecisions(IEnumerable<long> ids, long timeMs)
    {
        foreach (var id in ids)
            _recentDecisions[id] = timeMs;
    }

    /// <summary>Applies a prepared transaction that its home shard has committed.</summary>
    public void Commit(Intent intent) => ApplyStep(StepKind.Commit, intent);

    /// <summary>Ends all transactions, so that the shard no longer depends on the ids of other shards.</summary>
    public void Resolve(IEnumerable<long> committed)
    {
        foreach (var intent in shard.Intents.All.Where(static intent => !intent.IsDecision))
            ApplyStep(committed.Contains(intent.Id) ? StepKind.Commit : StepKind.Abort, intent);
        foreach (var decision in shard.Intents.All)
            ApplyStep(StepKind.Forget, decision);
    }

    private void ApplyStep(StepKind kind, Intent intent)
    {
        var (step, entry) = (new Invocation(), new ArrayBufferWriter<byte>());
        TransactionStep.Begin(step, kind);
        step.Arguments.Add(intent.Id);
        step.Arguments.Add(shard.ClockMs);
        ShardStateMachine.Encode([step], shard.ClockMs, entry);
        TryApply(entry.WrittenMemory);
    }

    /// <summary>Returns what takes effect at this index.</summary>
    private ReadOnlyMemory<byte> AddPart(ulong index, ReadOnlyMemory<byte> payload)
    {
        if (!EntryParts.IsPart(payload.Span))
        {
            if (!_parts.IsInterleaving)
                _parts.Discard();
            return payload;
        }
        _firstPart = EntryParts.IsFirst(payload.Span) ? index : _firstPart;
        return _parts.Add(index, payload) is { } pieces ? EntryParts.Join(pieces) : default;
    }

    private static IEnumerable<long> DecisionsAmong(Intent[] intents) =>
        intents.Where(static intent => intent.IsDecision).Select(static intent => intent.Id);
}
