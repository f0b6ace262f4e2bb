using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Keeps a node's tenants in line with the policy, reports their use to the controller, and publishes the
/// totals that it returns. While no controller answers, the lowest-numbered other node is its deputy, so quotas do not
/// wait for an election. It sends nothing while the policy has no tenants. Owned by the first loop.</summary>
public sealed class TenantExchange
{
    public const long PeriodMicros = 250_000;

    /// <summary>The window over which latencies and the use of shards are measured.</summary>
    private const long WindowMicros = 3_000_000;

    private const long DeputyAfterMicros = 2 * PeriodMicros;
    private const int RecentAnswers = 4;
    private const long CurrentMicros = 5_000_000;

    private readonly MetadataAccess _node;
    private readonly Queue<TenantTotalRow[]> _recent = [];
    private Dictionary<Tenant, TenantSampler> _samplers = [];
    private volatile Tuple<TenantReport, TenantTotalRow[]>? _lastExchange;
    private PolicyRecord? _policy;
    private TenantLedger? _ledger;
    private long _nextMicros;
    private long _windowEndMicros;
    private long _sent;
    private long _answered;
    private long _updatedMicros = -1;
    private (int Node, long AtMicros) _lastController;

    public TenantExchange(MetadataAccess node)
    {
        _node = node;
        node.Questions.Serve(TenantReport.Question, Answer);
        node.Meta.ReadTenants = Use;
    }

    /// <summary>Returns the bytes in each database of a shard that this node leads, or null if they are not known yet.
    /// Any thread may call it.</summary>
    public Func<int, IReadOnlyList<long>?> BytesByDatabase { get; set; } = _ => null;

    /// <summary>When the totals last arrived, on the monotonic clock. Any thread may read it.</summary>
    public long? UpdatedMicros => Volatile.Read(ref _updatedMicros) is >= 0 and var micros ? micros : null;

    private TenantDirectory Directory => _node.Host.Tenants.Directory;

    /// <summary>The tenant's last total, with what has changed since then in the shards that this node leads. Any
    /// thread may call it.</summary>
    public long StoredBytesNow(Tenant tenant)
    {
        if (_lastExchange is not var (report, totals))
            return 0;
        var bytes = Array.Find(totals, row => row.Tenant == tenant.Id).StoredBytes;
        foreach (var reported in report.Bytes.GroupBy(row => row.Shard))
        {
            if (BytesOf(reported.Key).ToArray() is [_, ..] current)
                bytes += Sum(current) - Sum(reported);
        }
        return bytes;

        long Sum(IEnumerable<TenantBytesRow> rows) => rows.Where(row => row.Tenant == tenant.Id).Sum(row => row.Bytes);
    }

    public void Tick(long nowMicros)
    {
        ReadPolicy(nowMicros);
        if (nowMicros < _nextMicros)
            return;
        if (!Directory.HasTenants || _ledger?.IsUnused(nowMicros) == true)
            _ledger = null;
        if (!Directory.HasTenants)
            return;
        _nextMicros = nowMicros + PeriodMicros;
        var (report, number) = (Report(nowMicros), ++_sent);
        var controller = _node.Meta.LeaderNode;
        if (controller != 0)
            Ask(controller);
        if (nowMicros - _lastController.AtMicros > DeputyAfterMicros && Deputy() is not 0 and var deputy
            && deputy != controller)
            Ask(deputy);

        void Ask(int node) => _node.Questions.Ask(node, TenantReport.Question, report, answer =>
        {
            if (answer.Ok && node == controller)
                _lastController = (node, _node.Host.NowMicros);
            Publish(number, report, answer.Value);
        }, timeoutSeconds: 1);
    }

    private int Deputy() => _node.Routing.Map.Nodes.Select(node => node.Number)
        .Where(node => node != _lastController.Node && !_node.Routing.IsDown(node)).DefaultIfEmpty().Min();

    private TenantUse Use()
    {
        ReadPolicy(_node.Host.NowMicros);
        if (!Directory.HasTenants)
            return TenantUse.None;
        var rows = _node.Host.NowMicros - UpdatedMicros < CurrentMicros ? _recent.SelectMany(rows => rows) : [];
        var totals = rows.GroupBy(row => row.Tenant).ToDictionary(
            same => same.Key,
            same => new TenantTotals(
                TenantRates.Mean([.. same.Select(row => row.Rates)]), default, same.Last().StoredBytes,
                same.Last().Nodes));
        return new TenantUse(totals, [.. _ledger?.Shards ?? []]) { Local = Directory.All };
    }

    private void ReadPolicy(long nowMicros)
    {
        var policy = _node.Meta.State.Policy;
        if (ReferenceEquals(policy, _policy))
            return;
        _policy = policy;
        _node.Host.Tenants.Update(policy is null ? [] : PolicyDocument.TenantsOf(policy.Json));
        var old = _samplers;
        _samplers = Directory.All.Where(_ => Directory.HasTenants)
            .ToDictionary(tenant => tenant, tenant => old.GetValueOrDefault(tenant) ?? new(tenant, nowMicros));
    }

    private TenantReport Report(long nowMicros)
    {
        TenantShardRow[]? shards = null;
        if (nowMicros >= _windowEndMicros)
        {
            _windowEndMicros = nowMicros + WindowMicros;
            shards = [.. Directory.All.SelectMany(
                tenant => _samplers[tenant].CloseWindow(nowMicros),
                (tenant, part) => new TenantShardRow(part.Shard, tenant.Id, part.Units))];
        }
        var rates = Directory.All.Select(tenant => new TenantRateRow(tenant.Id, _samplers[tenant].TakeRates(nowMicros)))
            .Where(row => row.Rates != default);
        return new(_node.Routing.SelfNode, [.. rates], [.. _node.Routing.LedShards.SelectMany(BytesOf)], shards);
    }

    private IEnumerable<TenantBytesRow> BytesOf(int shard) => BytesByDatabase(shard) is not { } databases ? []
        : databases.Select((bytes, database) => new TenantBytesRow(shard, Directory.OfDatabase(database).Id, bytes))
            .Where(row => row.Bytes > 0).DefaultIfEmpty(new(shard, 0, 0));

    private Answer<TenantTotalRow[]> Answer(TenantReport report)
    {
        var (map, nowMicros) = (_node.Routing.Map, _node.Host.NowMicros);
        (_ledger ??= new TenantLedger(nowMicros)).Add(report, nowMicros);
        // The nodes on each side of a partition must not both get a tenant's whole rate. A deputy also needs earlier
        // totals, which stand in for the shards of the failed controller.
        var mayAnswer = _node.Meta.IsLeader || (_ledger.HasMajority(map, nowMicros) && UpdatedMicros is not null);
        return mayAnswer && _ledger.HasHeardEnough(map, nowMicros)
            ? _ledger.Totals(Directory, map, nowMicros)
            : new Refusal("this node has not heard from enough other nodes");
    }

    private void Publish(long number, TenantReport report, TenantTotalRow[]? totals)
    {
        if (totals is null || number <= _answered)
            return;
        _answered = number;
        _lastExchange = Tuple.Create(report, totals);
        _recent.Enqueue(totals);
        if (_recent.Count > RecentAnswers)
            _recent.Dequeue();
        var own = report.Rates.ToDictionary(row => row.Tenant, row => row.Rates);
        foreach (var (bytes, id, nodes, rates) in totals)
        {
            if (Directory.Find(id) is { } tenant)
                tenant.Totals = new TenantTotals(rates, own.GetValueOrDefault(id), bytes, nodes).After(tenant.Totals);
        }
        Volatile.Write(ref _updatedMicros, _node.Host.NowMicros);
    }
}
