using System.Buffers;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Applies a shard's log to a store outside a Raft group, for a restore or a forced recovery.</summary>
public sealed class LogReplay(ShardStateMachine shard, ulong appliedIndex)
{
    private const int CopiedKeysPerStep = 256;

    private readonly EntryParts _parts = new();
    private readonly HashSet<long> _recentDecisions = [];

    public ShardStateMachine Shard => shard;

    /// <summary>A decision still counts if an entry from this time on has deleted it.</summary>
    public long DecisionsSinceMs { get; init; } = long.MaxValue;

    /// <summary>The transactions that this shard has decided to commit.</summary>
    public IEnumerable<long> Decisions => _recentDecisions.Union(DecisionsAmong(shard.Intents.All));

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

    /// <summary>Applies the next entry, whose payload is empty if it only concerns Raft. Returns false instead if the
    /// entry is later than <paramref name="untilMs"/>, which ends the replay.</summary>
    public bool TryApply(ReadOnlyMemory<byte> payload, long untilMs = long.MaxValue)
    {
        if (EntryParts.IsPart(payload.Span))
            payload = _parts.Add(Index + 1, payload) is { } pieces ? EntryParts.Join(pieces) : default;
        else if (!_parts.IsInterleaving)
            _parts.Discard();
        if (shard.Lifecycle.IsServing && EntryCodec.TimeOf(payload.Span) > untilMs)
            return false;
        Index++;
        var intents = shard.Intents.All;
        if (!payload.IsEmpty && EntryCodec.KindOf(payload.Span) != ShardEntryKind.Marker)
            shard.Apply(Index, payload.Span, waiting: null);
        if (shard.ClockMs >= DecisionsSinceMs)
            _recentDecisions.UnionWith(DecisionsAmong(intents));
        return true;
    }

    /// <summary>Applies a prepared transaction that its home shard has committed.</summary>
    public void Commit(Intent intent)
    {
        var (step, entry) = (new Invocation(), new ArrayBufferWriter<byte>());
        TransactionStep.Begin(step, StepKind.Commit);
        step.Arguments.Add(intent.Id);
        step.Arguments.Add(shard.ClockMs);
        ShardStateMachine.Encode([step], shard.ClockMs, entry);
        TryApply(entry.WrittenMemory);
    }

    private static IEnumerable<long> DecisionsAmong(Intent[] intents) =>
        intents.Where(static intent => intent.IsDecision).Select(static intent => intent.Id);
}
