using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>The cluster's own state in typed form. Every record also lives in the group's store, so checkpoints,
/// snapshots and hashes of the meta group work like those of any shard.</summary>
public sealed class MetaState
{
    private const int ScanRecords = 1_000;
    public const int EventsKept = 500;
    public const int MigrationsKept = 500;
    public const int PoliciesKept = 50;

    /// <summary>Clients cause these events, and must not displace those on which alerts and the controller rely.
    /// </summary>
    public const int AuditEventsKept = 200;

    /// <summary>Recommendations that are over. Those that are not are as many as the planner proposes, at most the
    /// policy's rows.</summary>
    public const int EndedRecommendationsKept = 300;

    /// <summary>Batches of load history. Each step of each level is one: 15 days of five minutes and four hours of
    /// minutes are 4,560. The rest is room for imports.</summary>
    public const int HistoryBatchesMax = 20_000;

    private readonly Dictionary<int, (ShardRecord Record, ShardEntry Entry)> _entries = [];
    private MigrationRecord[]? _activeMigrations;

    public ClusterRecord? Cluster { get; private set; }
    public SortedDictionary<int, NodeRecord> Nodes { get; } = [];

    /// <summary>Members of once, by number: what comes from them counts no more.</summary>
    public ImmutableSortedDictionary<int, NodeRecord> Removed { get; private set; } =
        ImmutableSortedDictionary<int, NodeRecord>.Empty;

    /// <summary>Immutable, so that whoever got it keeps what it was then.</summary>
    public ImmutableSortedDictionary<int, ShardRecord> Shards { get; private set; } =
        ImmutableSortedDictionary<int, ShardRecord>.Empty;

    public ReshardState Reshards { get; internal set; } = ReshardState.Empty;

    public ScriptState Scripts { get; internal set; } = ScriptState.Empty;

    /// <summary>The highest id that a shard has had.</summary>
    public int LastShard => Cluster is { LastShard: > 0 } cluster ? cluster.LastShard : Shards.Count;

    /// <summary>The number of shards that the cluster was bootstrapped with.</summary>
    public int FoundingShards => Cluster is { LastShard: > 0 } cluster ? cluster.FoundingShards : Shards.Count;

    /// <summary>The number of replicas that those shards started with.</summary>
    public int FoundingReplicas => Cluster is { LastShard: > 0 } cluster
        ? cluster.FoundingReplicas
        : Shards.Values.FirstOrDefault()?.Founders.Length ?? 0;

    public SortedDictionary<long, MigrationRecord> Migrations { get; } = [];
    public SortedDictionary<long, EventRecord> Events { get; } = [];
    public PolicyRecord? Policy { get; private set; }

    /// <summary>The newest policies by version, the one in force among them.</summary>
    public SortedDictionary<long, PolicyRecord> Policies { get; } = [];

    /// <summary>What is known of the agent that turns the policy's knobs; null before its first choice.</summary>
    public LearningRecord? Learning { get; private set; }

    /// <summary>Who may use the cluster; null while nobody has said anything about that.</summary>
    public UserRecords? Users { get; private set; }

    /// <summary>What the planner proposes and what became of it.</summary>
    public SortedDictionary<long, RecommendationRecord> Recommendations { get; } = [];

    /// <summary>Models of the demand forecaster.</summary>
    public ModelSet Models { get; private set; } = ModelSet.Founding;

    /// <summary>Their bytes, by number: of those in <see cref="Models"/> that did not come with the program.</summary>
    public ImmutableDictionary<long, ReadOnlyMemory<byte>> ModelBytes { get; private set; } =
        ImmutableDictionary<long, ReadOnlyMemory<byte>>.Empty;

    /// <summary>Batches of load history, oldest first: number and when nobody needs them any more, in unix seconds.
    /// The bytes are in the store only (<see cref="ReadHistory"/>): every node has them in its rings already.</summary>
    public SortedList<long, long> History { get; } = [];

    /// <summary>How many replicas each shard should have, given enough nodes. Until it is set, this is the number that
    /// the shards were created with.</summary>
    public int ReplicaCount => Cluster is { ReplicaCount: > 0 } cluster ? cluster.ReplicaCount : FoundingReplicas;

    /// <summary>The <see cref="CommandLevel"/> that the cluster may use. It is 0 while an initial node has not
    /// registered, because its release is unknown.</summary>
    public int Level => HasAllInitialNodes ? Nodes.Values.Min(node => node.Level) : 0;

    /// <summary>The level that the cluster was bootstrapped or last finalized at. In stored data of an older
    /// release it is below <see cref="CommandLevel.Previous"/>, until the first controller has raised it.</summary>
    public int FinalizedLevel => Cluster?.FinalizedLevel ?? 0;

    public bool HasAllInitialNodes => Cluster is not null && Nodes.Count > 0 && !UnregisteredNodes.Any();

    /// <summary>The initial nodes that have no record yet.</summary>
    public IEnumerable<int> UnregisteredNodes => Enumerable.Range(1, Cluster?.FoundingNodes ?? 0)
        .Where(node => !Nodes.ContainsKey(node) && !Removed.ContainsKey(node));

    /// <summary>A snapshot. It is cached because the controller reads it at every tick.</summary>
    public IReadOnlyList<MigrationRecord> ActiveMigrations =>
        _activeMigrations ??= [.. Migrations.Values.Where(migration => !migration.IsOver)];

    public void Set(IRecordWriter store, ulong index, ClusterRecord record)
    {
        Cluster = record;
        Put(store, index, "cluster", record, MetaJson.Default.ClusterRecord);
    }

    public void Set(IRecordWriter store, ulong index, NodeRecord record)
    {
        Nodes[record.Number] = record;
        Put(store, index, $"node/{record.Number:d5}", record, MetaJson.Default.NodeRecord);
    }

    /// <summary>A node's number for the next one that is admitted.</summary>
    public int NextNode => Nodes.Keys.Concat(Removed.Keys).Append(Cluster?.FoundingNodes ?? 0).Max() + 1;

    public void Remove(IRecordWriter store, ulong index, NodeRecord record)
    {
        Nodes.Remove(record.Number);
        store.Delete(KeySpace.User, Encoding.ASCII.GetBytes($"node/{record.Number:d5}"), index);
        Removed = Removed.SetItem(record.Number, record);
        Put(store, index, $"removed/{record.Number:d5}", record, MetaJson.Default.NodeRecord);
    }

    public void Set(IRecordWriter store, ulong index, ShardRecord record)
    {
        Shards = Shards.SetItem(record.Id, record);
        Put(store, index, $"shard/{record.Id:d5}", record, MetaJson.Default.ShardRecord);
    }

    public void RemoveShard(IRecordWriter store, ulong index, int id)
    {
        Shards = Shards.Remove(id);
        _entries.Remove(id);
        store.Delete(KeySpace.User, Encoding.ASCII.GetBytes($"shard/{id:d5}"), index);
    }

    public void Set(IRecordWriter store, ulong index, MigrationRecord record)
    {
        Migrations[record.Id] = record;
        Put(store, index, $"migration/{record.Id:d10}", record, MetaJson.Default.MigrationRecord);
        while (Migrations.Count > MigrationsKept && Migrations.First().Value.IsOver)
        {
            var oldest = Migrations.First().Key;
            Migrations.Remove(oldest);
            store.Delete(KeySpace.User, Encoding.ASCII.GetBytes($"migration/{oldest:d10}"), index);
        }
        _activeMigrations = null;
    }

    public void Set(IRecordWriter store, ulong index, EventRecord record)
    {
        Events[record.Id] = record;
        Put(store, index, $"event/{record.Id:d10}", record, MetaJson.Default.EventRecord);
        if (IsAudit(record) && Events.Values.Count(IsAudit) > AuditEventsKept)
            Discard(Events.Values.First(IsAudit).Id);
        while (Events.Count > EventsKept)
            Discard(Events.First().Key);

        static bool IsAudit(EventRecord each) => each.Kind == EventKinds.Audit;

        void Discard(long oldest)
        {
            Events.Remove(oldest);
            store.Delete(KeySpace.User, Encoding.ASCII.GetBytes($"event/{oldest:d10}"), index);
        }
    }

    public void Set(IRecordWriter store, ulong index, PolicyRecord record)
    {
        Policy = record;
        Put(store, index, "policy", record, MetaJson.Default.PolicyRecord);
        Policies[record.Version] = record;
        Put(store, index, $"policies/{record.Version:d10}", record, MetaJson.Default.PolicyRecord);
        while (Policies.Count > PoliciesKept)
        {
            var oldest = Policies.First().Key;
            Policies.Remove(oldest);
            store.Delete(KeySpace.User, Encoding.ASCII.GetBytes($"policies/{oldest:d10}"), index);
        }
    }

    public void SetLearning(IRecordWriter store, ulong index, JsonElement learning)
    {
        Learning = LearningRecord.FromJson(learning);
        Put(store, index, "learning", learning, MetaJson.Default.JsonElement);
    }

    public void Set(IRecordWriter store, ulong index, UserRecords users)
    {
        Users = users;
        Put(store, index, "users", users, MetaJson.Default.UserRecords);
    }

    /// <summary>Also forgets the oldest that are over at <paramref name="nowMs"/>, where there are too many.</summary>
    public void Set(IRecordWriter store, ulong index, RecommendationRecord record, long nowMs)
    {
        Recommendations[record.Id] = record;
        Put(store, index, $"recommendation/{record.Id:d10}", record, MetaJson.Default.RecommendationRecord);
        var over = Recommendations.Values.Where(known => known.IsOver(nowMs)).Select(known => known.Id).ToArray();
        foreach (var oldest in over.SkipLast(EndedRecommendationsKept))
            Forget(store, index, oldest);
    }

    /// <summary>A proposal that the planner no longer makes and that nobody said anything about leaves no trace.
    /// </summary>
    public void Forget(IRecordWriter store, ulong index, long recommendation)
    {
        Recommendations.Remove(recommendation);
        store.Delete(KeySpace.User, Encoding.ASCII.GetBytes($"recommendation/{recommendation:d10}"), index);
    }

    public void PutModel(IRecordWriter store, ulong index, long number, byte[] onnx)
    {
        ModelBytes = ModelBytes.SetItem(number, onnx);
        store.Put(KeySpace.User, ModelKey(number), onnx, 0, index);
    }

    /// <summary>Also forgets the bytes of models that are no longer among them.</summary>
    public void Set(IRecordWriter store, ulong index, ModelSet models)
    {
        Models = models;
        Put(store, index, "models", models, MetaJson.Default.ModelSet);
        foreach (var gone in ModelBytes.Keys.Where(number => !models.Has(number)).ToArray())
        {
            ModelBytes = ModelBytes.Remove(gone);
            store.Delete(KeySpace.User, ModelKey(gone), index);
        }
    }

    /// <summary>Adds a batch and drops those that are over at <paramref name="nowMs"/>, or too many.</summary>
    public void AddHistory(IRecordWriter store, ulong index, byte[] batch, (long ExpiresUnixSeconds, long NowMs) times)
    {
        var number = History.Count == 0 ? 1 : History.Keys[^1] + 1;
        History[number] = times.ExpiresUnixSeconds;
        store.Put(KeySpace.User, HistoryKey(number), batch, 0, index);
        var tooMany = History.Count - HistoryBatchesMax;
        for (var at = History.Count - 1; at >= 0; at--)
        {
            if (at >= tooMany && History.GetValueAtIndex(at) > times.NowMs / 1000)
                continue;
            store.Delete(KeySpace.User, HistoryKey(History.GetKeyAtIndex(at)), index);
            History.RemoveAt(at);
        }
    }

    /// <summary>The bytes of the batches that there are now, oldest first, without those that go meanwhile.</summary>
    public IEnumerable<byte[]> ReadHistory(IKeyValueStore store)
    {
        var record = new RecordBuffer();
        return History.Keys.ToArray()
            .Where(number => store.TryRead(KeySpace.User, HistoryKey(number), record))
            .Select(_ => record.Value.ToArray());
    }

    /// <summary>The routing view of this state.</summary>
    public ShardMap ToShardMap(ShardMap? previous = null)
    {
        var nodes = Nodes.Values.Where(node => !node.IsAbsent).Select(node => new NodeEntry(
            node.Number, node.Name, node.HexId, node.Host, node.Port, node.PeerPort, node.AdminPort, node.Zone,
            node.CapacityCores));
        var shards = Shards.Values.Select(EntryOf).OrderBy(shard => shard.FirstSlot);
        return new ShardMap(Cluster?.Epoch ?? 0, Cluster?.ClusterId ?? "", [.. nodes], [.. shards], previous)
        {
            Retired = Reshards.Retired,
            Changes = Cluster?.Changes ?? ChangeCatalog.Empty,
            // A node can lead a shard before it has learned of any registration.
            Level = Math.Max(CommandLevel.Previous, Nodes.Values.Min(node => (int?)node.Level) ?? FinalizedLevel),
        };
    }

    /// <summary>A map is made at every change, and most shards are the same as in the one before.</summary>
    private ShardEntry EntryOf(ShardRecord shard)
    {
        if (_entries.TryGetValue(shard.Id, out var known) && ReferenceEquals(known.Record, shard))
            return known.Entry;
        // While a move shifts reads, its weights take precedence.
        var even = shard.SpreadSinceMs > 0 && shard.Replicas.All(replica => replica.ReadWeight == 0)
            ? 100 / shard.Replicas.Count(replica => replica.IsVoter)
            : 0;
        var entry = new ShardEntry(
            shard.Id, shard.FirstSlot, shard.LastSlot,
            [.. shard.Replicas.Select(r =>
                new ReplicaEntry(r.ReplicaId, r.Node, r.IsVoter, r.ReadWeight + (r.IsVoter ? even : 0)))],
            shard.LeaderNode, shard.LeaderTerm);
        _entries[shard.Id] = (shard, entry);
        return entry;
    }

    /// <summary>Reads everything back from a store.</summary>
    public static MetaState Load(IKeyValueStore store)
    {
        var state = new MetaState();
        var loader = new Loader(state);
        var cursor = 0UL;
        do
        {
            cursor = store.Scan(cursor, ScanRecords, loader);
        }
        while (cursor != 0);
        return state;
    }

    private static byte[] HistoryKey(long number) => Encoding.ASCII.GetBytes($"history/{number:d10}");

    private static byte[] ModelKey(long number) => Encoding.ASCII.GetBytes($"model/{number:d10}");

    internal static void Put<T>(IRecordWriter store, ulong index, string key, T record, JsonTypeInfo<T> type) =>
        store.Put(
            KeySpace.User, Encoding.ASCII.GetBytes(key), JsonSerializer.SerializeToUtf8Bytes(record, type), 0, index);

    private sealed class Loader(MetaState state) : IRecordVisitor
    {
        public void Visit(
            KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
        {
            var name = Encoding.ASCII.GetString(key);
            var slash = name.IndexOf('/', StringComparison.Ordinal);
            switch (slash < 0 ? name : name[..slash])
            {
                case "cluster":
                    state.Cluster = JsonSerializer.Deserialize(value, MetaJson.Default.ClusterRecord);
                    break;
                case "policy":
                    state.Policy = JsonSerializer.Deserialize(value, MetaJson.Default.PolicyRecord);
                    break;
                case "learning":
                    state.Learning = LearningRecord.FromJson(JsonElement.Parse(value));
                    break;
                case "users":
                    state.Users = JsonSerializer.Deserialize(value, MetaJson.Default.UserRecords);
                    break;
                case "models":
                    state.Models = JsonSerializer.Deserialize(value, MetaJson.Default.ModelSet)!;
                    break;
                case "model":
                    var number = long.Parse(name[(slash + 1)..]);
                    state.ModelBytes = state.ModelBytes.SetItem(number, value.ToArray());
                    break;
                case "policies":
                    var policy = JsonSerializer.Deserialize(value, MetaJson.Default.PolicyRecord)!;
                    state.Policies[policy.Version] = policy;
                    break;
                case "node":
                    var node = JsonSerializer.Deserialize(value, MetaJson.Default.NodeRecord)!;
                    state.Nodes[node.Number] = node;
                    break;
                case "removed":
                    var gone = JsonSerializer.Deserialize(value, MetaJson.Default.NodeRecord)!;
                    state.Removed = state.Removed.SetItem(gone.Number, gone);
                    break;
                case "shard":
                    var shard = JsonSerializer.Deserialize(value, MetaJson.Default.ShardRecord)!;
                    state.Shards = state.Shards.SetItem(shard.Id, shard);
                    break;
                case "migration":
                    var migration = JsonSerializer.Deserialize(value, MetaJson.Default.MigrationRecord)!;
                    state.Migrations[migration.Id] = migration;
                    break;
                case "recommendation":
                    var row = RecommendationRecord.Read(value);
                    state.Recommendations[row.Id] = row;
                    break;
                case "event":
                    var entry = JsonSerializer.Deserialize(value, MetaJson.Default.EventRecord)!;
                    state.Events[entry.Id] = entry;
                    break;
                case "history":
                    // One that cannot be read was never taken; it goes with the next batch.
                    LoadBatchReader.TryReadExpiry(value, out var expires, out _);
                    state.History[long.Parse(name[(slash + 1)..])] = expires;
                    break;
                case ScriptState.KeyPrefix:
                    state.Scripts = state.Scripts.WithStored(name, value);
                    break;
                case var kind:
                    state.Reshards = state.Reshards.WithStored(kind, value);
                    break;
            }
        }
    }
}
