using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>The event log of the metadata group, as the admin API serves it.</summary>
internal static class EventViews
{
    /// <summary>The newest <paramref name="countMax"/> events after a sequence number, oldest first.</summary>
    public static IReadOnlyList<EventView> After(ClusterReading reading, long after, int countMax)
    {
        var views = new List<EventView>();
        var started = new Dictionary<long, EventMove>();
        foreach (var record in reading.View.Events)
        {
            var data = record.Data;
            if (data is { Type: EventTypes.MigrationStarted, Migration: { } id, Move: { } move })
                started[id] = move;
            if (record.Id <= after)
                continue;
            // Earlier releases stored only the number of a migration when it ended.
            if (record.Kind == EventKinds.Migration && data is { Move: null, Migration: { } ended })
                data = data with { Move = started.GetValueOrDefault(ended) ?? MoveOf(reading.View, ended) };
            views.Add(Of(record, data, reading.Names));
        }
        return [.. views.TakeLast(countMax)];
    }

    private static EventView Of(EventRecord record, EventFields? data, NodeNames names) => new()
    {
        Sequence = record.Id,
        UnixMs = record.AtMs,
        Severity = record.Kind is EventKinds.Corruption or EventKinds.Stall
            || data?.Type is EventTypes.NodeDown or EventTypes.MigrationFailed or EventTypes.ReshardFailed
            ? "warning"
            : "info",
        Kind = record.Kind,
        Type = data?.Type,
        Text = (data is null ? null : EventText.Of(data, names)) ?? record.Text,
        Node = data?.Node,
        Shard = data?.Move?.Shard ?? data?.Alert?.Shard ?? (data?.Replica is { Shard: > 0 } own ? own.Shard : null),
        MigrationId = data?.Migration,
        From = data?.Move is { From: > 0 } source ? names.Of(source.From) : null,
        To = data?.Move is { To: > 0 } target ? names.Of(target.To) : null,
        RecommendationIds = data?.Recommendations,
        Audit = data?.Audit is { } audit
            ? new AuditView(audit.User, audit.Address, audit.Action, audit.Target, audit.Outcome) : null,
        Version = data?.Version,
        ReplicaCount = data?.Type == EventTypes.ReplicaCountChanged ? data.Count : null,
        DurationMs = data?.DurationMs ?? (data?.Minutes * 60_000L),
    };

    private static EventMove? MoveOf(MetaView view, long id) =>
        view.RecordedMigrations.FirstOrDefault(migration => migration.Id == id) is { } found
            ? new EventMove(found.Kind, found.Shard, found.From, found.To)
            : null;
}
