using System.Collections.Immutable;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Coordination.Cluster;

namespace ShardStore.Node.Control.Standby;

/// <summary>Runs a standby on its controller. Each step reads the repository and makes at most one change to the
/// metadata: it places the shards, imports the primary's metadata and load, or advances a promotion. A new controller
/// continues from the <see cref="RoleRecord"/>. Owned by the first loop.</summary>
internal sealed class StandbyDriver
{
    /// <summary>The shards of a node that is down for so many rounds are loaded elsewhere.</summary>
    private const int DownRoundsMax = 15;

    /// <summary>A smaller change of the primary's peak is not recorded.</summary>
    private const double PeakChangeMin = 0.03;

    private readonly MetadataAccess _access;
    private readonly BackupSeams _seams;
    private readonly StandbySeams _node;
    private readonly ArchiveReader _reader;
    private readonly StandbySurvey _survey;
    private readonly StandbyMoves _moves;
    private readonly LoadFollower _load;
    private readonly RestoreGuard _restore;
    private readonly Dictionary<int, long> _downSinceMicros = [];
    private MetadataImport? _import;
    private string? _importProblem;
    private long _nextMicros;
    private long? _completableMicros;
    private bool _isProposing;

    public StandbyDriver(MetadataAccess access, BackupSeams seams, StandbySeams node, BackupSettings source)
    {
        (_access, _seams, _node, Source) = (access, seams, node, source);
        (_reader, _survey) = (new(access.Host.Background, seams), new(access, source.StartedMs));
        (_moves, _load) = (new(_survey, seams.RoundMs), new(node.Loads));
        _restore = new(access, seams.RoundMicros, source.StartedMs);
    }

    public BackupSettings Source { get; }

    public bool IsBusy => _reader.IsBusy;

    private MetaState State => _access.Meta.State;

    public void Tick(long nowMicros, RoleRecord role)
    {
        var pauseMicros = _seams.RoundMicros / role.LooksPerRound;
        _survey.Tick(nowMicros, pauseMicros, role.Standby!);
        if (role.Role == ClusterRole.Restoring)
            _restore.Tick(nowMicros, role, _survey.Problem);
        if (_reader.IsBusy || _isProposing || nowMicros < _nextMicros)
            return;
        _nextMicros = nowMicros + pauseMicros;
        var (level, name) = (State.FinalizedLevel, PromotionRules.NameOf(State.Cluster!.ClusterId, role.Standby!));
        Reading? reading = null;
        _reader.Run(role.Standby!, async (view, stop) => reading = await ReadAsync(view, role, name, level, stop), () =>
        {
            _survey.Archive = reading is null ? _survey.Archive with { Problem = _reader.Problem } : reading.Summary;
            if (reading is not null && RoleRecord.Of(State.Cluster).Version == role.Version)
                Propose(Next(role, reading));
        });
    }

    /// <inheritdoc cref="ArchiveReader.Close"/>
    public void Close() => _reader.Close();

    private async Task<Reading> ReadAsync(
        ArchiveView view, RoleRecord role, string name, int level, CancellationToken stop)
    {
        var (catalog, promotion, refusal) = (view.Catalog, role.Standby!.Promotion, default(string));
        var isRestore = role.Role == ClusterRole.Restoring;
        if ((isRestore ? catalog.MetadataAt(promotion!.TimeMs) : catalog.Metadata.LastOrDefault()) is { } version
            && version.Name != _import?.Name)
        {
            var archived = await view.Repository.ReadAsync(version.Name, ArchiveJson.Default.ArchivedMetadata, stop);
            _import = new MetadataImport(version.Name, archived);
        }
        if (promotion is { TimeMs: 0 } && (refusal = PromotionRules.Refuse(view, promotion, name, level)) is null)
        {
            var standby = (name, level, _access.Host.Clock.WallMs);
            promotion = await PromotionRules.FenceAsync(view, promotion, standby, stop) ?? promotion;
        }
        if (!isRestore)
            await _load.ReadAsync(view, role.Standby.Shards, _access.Host.Clock.WallMs, stop);
        var timeMs = promotion?.TimeMs > 0 ? promotion.TimeMs : view.NewestMs(level);
        var shards = catalog.Contains(timeMs) ? ShardRecipe.For(catalog, timeMs) : [];
        var summary = new StandbyProgress(Source.StartedMs, catalog.NewestMs(), 0)
        {
            IsFinal = view.IsFinal,
            Problem = !isRestore ? ProblemOf(view, name, level) ?? _importProblem ?? _load.Problem
                : shards.Length == 0 ? $"{Source.Location} no longer contains that time" : _importProblem,
        };
        return new Reading(catalog, timeMs, shards, summary) { Promotion = promotion, Refusal = refusal };
    }

    private static string? ProblemOf(ArchiveView view, string name, int level) => view switch
    {
        { Failure: { } failure } => failure.Message,
        _ when view.Catalog.Level > level => "the primary runs a newer release; upgrade and finalize the standby",
        { Catalog.PromotedBy: { } other } when other != name =>
            $"cluster {other.Split('/')[0]} has been promoted; follow its backup with `ctl standby reseed`",
        _ => null,
    };

    private MetaCommand? Next(RoleRecord role, Reading reading)
    {
        var standby = role.Standby!;
        if (reading.Refusal is { } refusal)
            return Set(role with { Role = ClusterRole.Standby }, standby with { Promotion = null, Refusal = refusal });
        if (reading.Promotion != standby.Promotion)
            return Set(role, standby with { Promotion = reading.Promotion });
        // Nodes continue until they hear of a promotion, and after a detached one the primary keeps writing.
        var furthestMs = Math.Max(standby.PlacedMs, _survey.FurthestMs(standby));
        if (standby.Promotion is { TimeMs: > 0 } promotion && furthestMs > promotion.TimeMs)
            return Set(role, standby with { Promotion = promotion with { TimeMs = furthestMs } });
        if (reading.Shards.Length == 0 || reading.TimeMs < standby.PlacedMs || !State.HasAllInitialNodes
            || standby.Restore is { IsTargetEmpty: false })
            return null;
        var shards = Place(role, reading.Shards);
        var upcoming = standby.Promotion is null ? UpcomingOf(reading.Catalog, shards, standby.Upcoming) : [];
        if (shards != standby.Shards || !upcoming.SequenceEqual(standby.Upcoming))
        {
            standby = standby with { PlacedMs = reading.TimeMs, SourceCluster = reading.Catalog.ClusterId };
            return Set(role, standby with { Shards = shards, Upcoming = upcoming });
        }
        if (standby.Restore is null && (NextImport(role) ?? NextLoad(role)) is { } import)
            return import;
        if (!standby.IsSeeded)
            return _survey.Summarize(standby).ReplayedMs > 0 ? Set(role, standby with { IsSeeded = true }) : null;
        return standby.Promotion is { TimeMs: > 0 } ? Complete(role) : null;
    }

    /// <summary>The primary's split may be over a moment before the time of its children can be restored.</summary>
    private static ImmutableArray<StandbyShard> UpcomingOf(
        ArchiveCatalog catalog, ImmutableArray<StandbyShard> shards, ImmutableArray<StandbyShard> before)
    {
        var archived = catalog.ShardsOf(catalog.Timeline);
        if (before is [var first, ..] && archived.TryGetValue(first.Source.Id, out var child)
            && IsPlaced(child.Bases[0].Parents))
            return before;
        return catalog.Splitting is not { } split || !IsPlaced(split.Parents) ? []
            : before.Select(shard => shard.Source).SequenceEqual(split.Children) ? before
            : [.. split.Children.Select(range => new StandbyShard(0, catalog.Timeline, range, []))];

        bool IsPlaced(int[] parents) =>
            shards.Any(shard => shard.Timeline == catalog.Timeline && parents.Contains(shard.Source.Id));
    }

    private ImmutableArray<StandbyShard> Place(RoleRecord role, ShardRecipe[] recipes)
    {
        var before = role.Standby!.Shards;
        var sizes = before.ToDictionary(shard => (shard.Timeline, shard.Source), _survey.BytesOf);
        var placement = new StandbyPlacement(
            UsableNodes(), State.ReplicaCount, role.Standby,
            Array.ConvertAll(recipes, each => (each.Shard,
                sizes.GetValueOrDefault((each.Shard.Timeline, each.Shard.Range)) ?? each.Base.Snapshot?.Bytes ?? 0)),
            _load.Load);
        var mayEven = _node.Policy() is { Mode: not BalancerMode.Off, Execution: ExecutionMode.Automatic };
        return placement.Shards != before ? placement.Shards
            : role.Role == ClusterRole.Standby ? _moves.Next(placement, mayEven, _access.Host.NowMicros) ?? before
            : _moves.End(before) ?? before;
    }

    private MetaCommand? NextImport(RoleRecord role)
    {
        try
        {
            var change = _import!.NextChange(State, role.Standby!, _node.DefaultPolicy);
            _importProblem = change is null ? null : _importProblem;
            return change ?? (role.Standby!.Users.SequenceEqual(_import.Users) ? null
                : Set(role, role.Standby with { Users = _import.Users }));
        }
        catch (PolicyException failure)
        {
            // The policy is imported last, and must not prevent a promotion.
            _importProblem = "the tenants or load profiles of the primary do not fit the policy of the standby: "
                + failure.Message;
            return null;
        }
    }

    private MetaCommand? NextLoad(RoleRecord role) =>
        _load.Load.PeakCores(State.ReplicaCount) is { } cores
        && Math.Abs(cores - role.Standby!.PeakCores) > PeakChangeMin * cores
            ? Set(role, role.Standby with { PeakCores = cores }) : _load.Missing.FirstOrDefault();

    /// <summary>A node that is left out has to copy the whole shard, so it gets a round to catch up. A restore waits
    /// for as long as the node answers.</summary>
    private MetaCommand? Complete(RoleRecord role)
    {
        var standby = role.Standby!;
        if (PromotionRules.Seed(standby, _survey.Find, _ => false, ChooseLeaders) is not { } shards)
            return null;
        var isPatient = standby.Restore is not null
            || _access.Host.NowMicros - (_completableMicros ??= _access.Host.NowMicros) < _seams.RoundMicros;
        if (isPatient && PromotionRules.Seed(standby, _survey.Find, _survey.IsAnswering, ChooseLeaders) is null)
            return null;
        var restored = standby.Restore is null ? null : shards
            .Select(shard => _survey.Find(shard.Nodes[0], shard.Id)!.Final!.Keys!).Aggregate((a, b) => a.Plus(b));
        return restored?.Databases > standby.Restore?.Databases
            ? RoleRequests.AbandonRestore(role, $"the backup has keys in database {restored.Databases - 1}")
            : new CompletePromotion(role.Version, shards, _import!.Changes) { Restored = restored };

        int[] ChooseLeaders(int[][] holders) => StandbyLeaders.Choose(
            State.Nodes.Values, [.. standby.Shards.Select(shard => _load.Load.Of(shard.Source)).Zip(holders)]);
    }

    private NodeRecord[] UsableNodes()
    {
        var (nowMicros, nowMs) = (_access.Host.NowMicros, _access.Host.Clock.WallMs);
        foreach (var member in State.Nodes.Values)
        {
            if (_node.IsDown(member.Number) && !member.IsInMaintenance(nowMs))
                _downSinceMicros.TryAdd(member.Number, nowMicros);
            else
                _downSinceMicros.Remove(member.Number);
        }
        NodeRecord[] usable = [.. State.Nodes.Values.Where(member => !member.IsAbsent
            && nowMicros - _downSinceMicros.GetValueOrDefault(member.Number, nowMicros)
            <= DownRoundsMax * _seams.RoundMicros)];
        return usable.Length > 0 ? usable : [.. State.Nodes.Values];
    }

    private static SetRole Set(RoleRecord role, StandbyRecord standby) =>
        new(role.Version, role with { Standby = standby });

    private void Propose(MetaCommand? command)
    {
        if (command is null)
            return;
        _isProposing = true;
        _access.Meta.Propose(command, result =>
        {
            (_isProposing, _nextMicros) = (false, result.Ok ? 0 : _nextMicros);
            if (command is AppendHistory && (result.Ok || result.IsFinal))
                _load.Missing.Dequeue();
            if (result is { Ok: false, IsFinal: true })
                _importProblem = $"a change of the metadata was rejected: {result.Error}";
        });
    }

    /// <param name="Catalog">That of the repository.</param>
    /// <param name="TimeMs">The time that the nodes are to reach.</param>
    /// <param name="Shards">Those that exist at that time. There are none if it cannot be restored.</param>
    /// <param name="Summary">Has what the repository says.</param>
    private sealed record Reading(ArchiveCatalog Catalog, long TimeMs, ShardRecipe[] Shards, StandbyProgress Summary)
    {
        public Promotion? Promotion { get; init; }

        public string? Refusal { get; init; }
    }
}
