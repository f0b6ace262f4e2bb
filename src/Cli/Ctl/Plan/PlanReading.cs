using System.Collections.Immutable;
using System.Text.Json.Serialization.Metadata;
using ShardStore.Balancer;
using ShardStore.Balancer.Capacity;
using ShardStore.Engine;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Cli.Ctl.Plan;

/// <summary>Reads what a capacity study needs of a running cluster, all of it from the API that everybody has.
/// </summary>
internal sealed class PlanReading
{
    private const double MicrosPerSecond = 1e6;

    private readonly AdminClient _client;
    private readonly ClusterView _cluster;
    private readonly IReadOnlyList<NodeView> _nodes;
    private readonly IReadOnlyList<ShardView> _shards;
    private readonly List<string> _warnings = [];
    private ImmutableDictionary<int, ShardRange> _retired = [];
    private RecentMinutes _cpu = null!;
    private RecentMinutes _reads = null!;
    private RecentMinutes _writes = null!;
    private RecentMinutes _micros = null!;
    private RecentMinutes _bytesIn = null!;
    private RecentMinutes _bytesOut = null!;
    private RecentMinutes _entries = null!;

    private PlanReading(
        AdminClient client, ClusterView cluster, IReadOnlyList<NodeView> nodes, IReadOnlyList<ShardView> shards) =>
        (_client, _cluster, _nodes, _shards) = (client, cluster, nodes, shards);

    /// <summary>What the cluster itself says of the next hour.</summary>
    public string? Outlook => _cluster.Outlook?.Sentence;

    /// <summary>What the plan lacks, because the cluster did not provide it.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Members and placement, against which the question can be checked.</summary>
    public static async Task<PlanReading> OpenAsync(AdminClient client, CancellationToken stop)
    {
        var reading = new PlanReading(
            client,
            await client.GetAsync("cluster", AdminJson.Default.ClusterView, stop),
            await client.GetAsync("nodes", AdminJson.Default.IReadOnlyListNodeView, stop),
            await client.GetAsync("shards", AdminJson.Default.IReadOnlyListShardView, stop));
        // The ids have gaps only after a split or merge. A policy may still name the shards that it replaced.
        if (reading._shards.Any(shard => shard.Id > reading._shards.Count))
        {
            var all = await client.GetAsync("reshards", AdminJson.Default.ReshardsView, stop);
            reading._retired = all.Reshards.Where(one => one.Stage is "Retiring" or "Done")
                .SelectMany(one => one.Parents).ToImmutableDictionary(
                    shard => shard.Id, shard => new ShardRange(shard.Id, shard.FirstSlot, shard.LastSlot));
        }
        return reading;
    }

    /// <exception cref="PlanException">There is no history to plan from.</exception>
    public async Task<CapacityInput> ReadAsync(int days, CancellationToken stop)
    {
        var costs = await _client.GetAsync("costs", AdminJson.Default.CostView, stop);
        var policy = await _client.GetAsync("policy", AdminJson.Default.PolicyView, stop);
        _cpu = await RecentMinutes.ReadAsync(_client, "node", "cpuShare", stop);
        _reads = await RecentMinutes.ReadAsync(_client, "shard", "readsPerSecond", stop);
        _writes = await RecentMinutes.ReadAsync(_client, "shard", "writesPerSecond", stop);
        _micros = await RecentMinutes.ReadAsync(_client, "shard", "cpuMicrosPerSecond", stop);
        _bytesIn = await RecentMinutes.ReadAsync(_client, "shard", "bytesInPerSecond", stop);
        _bytesOut = await RecentMinutes.ReadAsync(_client, "shard", "bytesOutPerSecond", stop);
        _entries = await RecentMinutes.ReadAsync(_client, "node", "entryRequestsPerSecond", stop);
        var table = await HistoryAsync(stop);
        var (rows, _) = table.Rows();
        var history = new PlanHistory(_client, table.StartUnixS, table.StepSeconds, rows.Count);
        var snapshot = Calibrated(costs, PolicyOf(policy.Document.GetRawText(), policy.Version));
        return new CapacityInput
        {
            Snapshot = PlanLimits.Complete(snapshot, await ForecastsAsync(
                "forecasts/nodes", AdminJson.Default.IReadOnlyListNodeForecastView,
                "The plan ignores all resources except the CPU", stop)),
            Levels = await history.ShardsAsync(_shards, stop),
            Tenants = await history.TenantsAsync(snapshot.Policy, _shards, stop),
            History = table.Shards.Select((shard, column) => (shard, column)).ToDictionary(
                one => new ShardId(one.shard), one => rows.Select(row => row[one.column]).ToArray()),
            Forecast = await ForecastAsync(table.StartUnixS + ((long)rows.Count * table.StepSeconds), stop),
            HistorySteps = rows.Count,
            FirstStep = table.StartUnixS / table.StepSeconds,
            StepSeconds = table.StepSeconds,
            SeasonSteps = _cluster.ForecastSeasonSteps,
            Days = days,
            Names = _nodes.ToDictionary(node => new NodeId(node.Number), node => node.Name),
        };
    }

    /// <summary>A document as it would act on this cluster. One that was not checked against it may name shards that
    /// are not there.</summary>
    public BalancingPolicy PolicyOf(string json, long version)
    {
        var policy = PolicyDocument.Parse(json);
        var map = new ShardMap(0, "", [], [.. _shards.Select(
            shard => new ShardEntry(shard.Id, shard.FirstSlot, shard.LastSlot, [], 0, 0))])
        {
            Retired = _retired,
        };
        // The cluster has checked a stored version, and it knows more retired shards than the API lists.
        if (version == 0)
            ProfileShards.Check(policy.Profiles, map);
        return policy with
        {
            Version = version,
            PinnedShards = [.. policy.PinnedShards.SelectMany(map.Successors).Select(shard => shard.Id).Distinct()],
            Profiles = ProfileShards.Resolve(policy.Profiles, map),
        };
    }

    /// <exception cref="PlanException">There is no such node.</exception>
    public NodeId NodeOf(string name) => _nodes.FirstOrDefault(node => node.Name == name) is { } found
        ? new NodeId(found.Number)
        : throw new PlanException(
            $"--drain '{name}': is not a node; nodes are {string.Join(", ", _nodes.Select(node => node.Name))}");

    private async Task<SeriesTable> HistoryAsync(CancellationToken stop)
    {
        try
        {
            return await new SeriesExport(_client, LoadMeasure.Ops).ReadAsync(stepSeconds: null, stop);
        }
        catch (SeriesException e)
        {
            throw new PlanException(
                $"no history yet: not enough steps of {_cluster.ForecastStepSeconds} s are known for every shard; try "
                + "again later, or import a history with `ctl series import FILE`", e);
        }
    }

    /// <summary>What the controller expects from that moment on; nothing while there is no controller.</summary>
    private async Task<Dictionary<ShardId, double[]>> ForecastAsync(long fromUnixS, CancellationToken stop)
    {
        var views = await ForecastsAsync(
            "forecasts", AdminJson.Default.IReadOnlyListForecastView, "The plan uses only the load history", stop);
        return views.ToDictionary(view => new ShardId(view.Shard), view => MediansFrom(view, fromUnixS));
    }

    /// <summary>Only a controller has forecasts, and a cluster without one can still be planned for.</summary>
    private async Task<IReadOnlyList<T>> ForecastsAsync<T>(
        string path, JsonTypeInfo<IReadOnlyList<T>> type, string consequence, CancellationToken stop)
    {
        try
        {
            return await _client.GetAsync(path, type, stop);
        }
        catch (AdminProblemException problem)
        {
            _warnings.Add($"{consequence}, because /{path} failed: {problem.Message}");
            return [];
        }
    }

    /// <summary>Of a step between the history and the forecast, which has just ended, the first value is taken.
    /// </summary>
    private static double[] MediansFrom(ForecastView forecast, long fromUnixS)
    {
        var median = forecast.Levels.ToList().IndexOf(0.5);
        var late = (int)Math.Round(((forecast.StartUnixMs / 1000.0) - fromUnixS) / forecast.StepSeconds);
        return median < 0 || forecast.Values.Count == 0 || Math.Abs(late) >= forecast.Values.Count ? [] :
        [
            .. Enumerable.Repeat(forecast.Values[0][median], Math.Max(0, late)),
            .. forecast.Values.Skip(Math.Max(0, -late)).Select(step => step[median]),
        ];
    }

    /// <summary>The cluster of now, with what an op costs and what nodes use besides as the last hour shows it: learnt
    /// as the controller learns it, by the minute instead of the second.</summary>
    private ClusterSnapshot Calibrated(CostView view, BalancingPolicy policy)
    {
        var (calibration, costs) = (new LoadCalibration(), CostsOf(view));
        var known = _nodes.ToDictionary(
            node => new NodeId(node.Number), node => view.Nodes.FirstOrDefault(each => each.Node == node.Name)?.Speed);
        var speeds = new NodeSpeeds(known.GetValueOrDefault);
        foreach (var bucket in _cpu.Buckets)
        {
            calibration.Observe(speeds.Apply(SnapshotOf(costs, policy, (minutes, id) => minutes.At(id, bucket))));
        }
        return calibration.Refine(speeds.Apply(SnapshotOf(costs, policy, (minutes, id) => minutes.Mean(id))));
    }

    private ClusterSnapshot SnapshotOf(
        CostModel costs, BalancingPolicy policy, Func<RecentMinutes, int, double?> read) => new()
        {
            Nodes = [.. _nodes.Select(node => NodeOf(node, read(_cpu, node.Number) ?? 0) with
            {
                Entry = EntryOf(node, read),
            })],
            Shards = [.. _shards.Select(shard => ShardOf(shard, read))],
            Policy = policy,
            Costs = costs,
        };

    private static NodeLoad NodeOf(NodeView node, double share) => new()
    {
        Id = new NodeId(node.Number),
        Name = node.Name,
        CapacityCores = node.CapacityCores,
        State = node.State switch
        {
            "down" => NodeState.Down,
            "draining" => NodeState.Draining,
            _ => NodeState.Active,
        },
        IsLeaving = node.State == "draining",
        Zone = node.Zone,
        Region = node.Region ?? "",
        Utilization = new ResourceFractions(share, 0, 0, 0),
        Used = new ResourceAmounts(share * node.CapacityCores, 0, 0, 0),
    };

    /// <summary>Only the entry rate has a history. The requests for shards that are led elsewhere count as forwarded.
    /// </summary>
    private EntryLoad EntryOf(NodeView node, Func<RecentMinutes, int, double?> read)
    {
        if (read(_entries, node.Number) is not (> 0 and var rate))
            return default;
        var foreign = _shards.Where(shard => shard.Leader != node.Name).Sum(Ops);
        return new EntryLoad(rate) { ForwardedPerSecond = rate * foreign / Math.Max(1, _shards.Sum(Ops)) };

        double Ops(ShardView shard) => (read(_reads, shard.Id) + read(_writes, shard.Id)) ?? 0;
    }

    private ShardLoad ShardOf(ShardView shard, Func<RecentMinutes, int, double?> read)
    {
        var (reads, writes) = (read(_reads, shard.Id), read(_writes, shard.Id));
        var (bytesIn, bytesOut) = (read(_bytesIn, shard.Id) ?? 0, read(_bytesOut, shard.Id) ?? 0);
        return new ShardLoad
        {
            Id = new ShardId(shard.Id),
            Replicas = [.. shard.Replicas.Select(
                replica => new Balancer.ShardReplica(Number(replica.Node), replica.IsVoter))],
            Leader = shard.Leader is { } leader ? Number(leader) : NodeId.None,
            SizeBytes = shard.Demand?.SizeBytes ?? 0,
            Demand = new Balancer.ShardDemand(reads ?? 0, writes ?? 0, bytesIn + bytesOut),
            WrittenBytesPerSecond = writes > 0 ? bytesIn : 0,
            AttributedCpuCores = read(_micros, shard.Id) / MicrosPerSecond,
        };
    }

    private NodeId Number(string name) => new(_nodes.First(node => node.Name == name).Number);

    private static CostModel CostsOf(CostView view) => new()
    {
        ReadCpuSeconds = view.ReadMicros.Value / MicrosPerSecond,
        WriteCpuSeconds = view.WriteMicros.Value / MicrosPerSecond,
        FollowerWriteCpuSeconds = view.FollowerWriteMicros.Value / MicrosPerSecond,
        ForwardCpuSeconds = view.ForwardMicros.Value / MicrosPerSecond,
        FollowerReadCpuSeconds = view.FollowerReadMicros.Value / MicrosPerSecond,
        IdleCores = view.IdleCores.Value,
        SampleWeight = view.Samples,
        Errors = view is
        {
            ReadMicros.Error: { } read,
            WriteMicros.Error: { } write,
            FollowerWriteMicros.Error: { } follower,
            IdleCores.Error: { } idle,
            ResidualCores: { } residual,
        }
            ? new CostErrors(
                read / MicrosPerSecond, write / MicrosPerSecond, follower / MicrosPerSecond, idle, residual)
            : null,
    };
}

/// <summary>A plan that cannot be made or is not complete. The message is one line.</summary>
internal sealed class PlanException(string message, Exception? inner = null) : IOException(message, inner);
