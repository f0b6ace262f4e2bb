using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Coordination.Cluster;

namespace ShardStore.Node.Control.Standby;

/// <summary>Runs a standby on its controller. Each step reads the repository and makes at most one change to the
/// metadata: it places the shards, imports the primary's metadata, or advances a promotion. A new controller continues
/// from the <see cref="RoleRecord"/>. Owned by the first loop.</summary>
internal sealed class StandbyDriver(MetadataAccess access, BackupSeams seams, StandbySeams node, BackupSettings source)
{
    /// <summary>The shards of a node that is down for so many rounds are loaded elsewhere.</summary>
    private const int DownRoundsMax = 15;

    private readonly ArchiveReader _reader = new(access.Host.Background, seams);
    private readonly StandbySurvey _survey = new(access, source.StartedMs);
    private readonly Dictionary<int, long> _downSinceMicros = [];
    private MetadataImport? _import;
    private string? _importProblem;
    private long _nextMicros;
    private long? _completableMicros;
    private bool _isProposing;

    public BackupSettings Source => source;

    public bool IsBusy => _reader.IsBusy;

    private MetaState State => access.Meta.State;

    public void Tick(long nowMicros, RoleRecord role)
    {
        var pauseMicros = seams.RoundMicros / (role.Role == ClusterRole.Promoting ? 16 : 4);
        _survey.Tick(nowMicros, pauseMicros, role.Standby!);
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
        if (catalog.Metadata is [.., var newest] && newest.Name != _import?.Name)
        {
            var archived = await view.Repository.ReadAsync(newest.Name, ArchiveJson.Default.ArchivedMetadata, stop);
            _import = new MetadataImport(newest.Name, archived);
        }
        if (promotion is { TimeMs: 0 } && (refusal = PromotionRules.Refuse(view, promotion, name, level)) is null)
        {
            var standby = (name, level, access.Host.Clock.WallMs);
            promotion = await PromotionRules.FenceAsync(view, promotion, standby, stop) ?? promotion;
        }
        var timeMs = promotion?.TimeMs > 0 ? promotion.TimeMs : view.NewestMs(level);
        var summary = new StandbyProgress(source.StartedMs, catalog.NewestMs(), 0)
        {
            IsFinal = view.IsFinal,
            Problem = ProblemOf(view, name, level) ?? _importProblem,
        };
        var shards = view.Contains(timeMs) ? ShardRecipe.For(catalog, timeMs) : [];
        return new Reading(catalog.ClusterId, timeMs, shards, summary) { Promotion = promotion, Refusal = refusal };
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
        if (reading.Shards.Length == 0 || reading.TimeMs < standby.PlacedMs || !State.HasAllInitialNodes)
            return null;
        var shards = new StandbyPlacement(UsableNodes(), State.ReplicaCount).Place(standby.Shards, reading.Shards);
        if (shards != standby.Shards)
            return Set(role, standby with { Shards = shards, PlacedMs = reading.TimeMs, SourceCluster = reading.Id });
        if (NextImport(role) is { } import)
            return import;
        if (!standby.IsSeeded)
            return _survey.Summarize(standby).ReplayedMs > 0 ? Set(role, standby with { IsSeeded = true }) : null;
        return standby.Promotion is { TimeMs: > 0 } ? Complete(role) : null;
    }

    private MetaCommand? NextImport(RoleRecord role)
    {
        try
        {
            var change = _import!.NextChange(State, role.Standby!, node.DefaultPolicy);
            _importProblem = change is null ? null : _importProblem;
            return change ?? (role.Standby!.Users.SequenceEqual(_import.Users) ? null
                : Set(role, role.Standby with { Users = _import.Users }));
        }
        catch (PolicyException failure)
        {
            // The tenants are imported last, and must not prevent a promotion.
            _importProblem = $"the tenants of the primary do not fit the policy of the standby: {failure.Message}";
            return null;
        }
    }

    /// <summary>A node that is left out has to copy the whole shard, so it gets a round to catch up.</summary>
    private CompletePromotion? Complete(RoleRecord role)
    {
        if (PromotionRules.Seed(role.Standby!, _survey.Find, _ => false) is not { } shards)
            return null;
        var isPatient = access.Host.NowMicros - (_completableMicros ??= access.Host.NowMicros) < seams.RoundMicros;
        return isPatient && PromotionRules.Seed(role.Standby!, _survey.Find, _survey.IsAnswering) is null ? null
            : new CompletePromotion(role.Version, shards, _import!.Changes);
    }

    private NodeRecord[] UsableNodes()
    {
        var (nowMicros, nowMs) = (access.Host.NowMicros, access.Host.Clock.WallMs);
        foreach (var member in State.Nodes.Values)
        {
            if (node.IsDown(member.Number) && !member.IsInMaintenance(nowMs))
                _downSinceMicros.TryAdd(member.Number, nowMicros);
            else
                _downSinceMicros.Remove(member.Number);
        }
        NodeRecord[] usable = [.. State.Nodes.Values.Where(member => member is { Draining: false, IsAbsent: false }
            && nowMicros - _downSinceMicros.GetValueOrDefault(member.Number, nowMicros)
            <= DownRoundsMax * seams.RoundMicros)];
        return usable.Length > 0 ? usable : [.. State.Nodes.Values];
    }

    private static SetRole Set(RoleRecord role, StandbyRecord standby) =>
        new(role.Version, role with { Standby = standby });

    private void Propose(MetaCommand? command)
    {
        if (command is null)
            return;
        _isProposing = true;
        access.Meta.Propose(command, result =>
        {
            (_isProposing, _nextMicros) = (false, result.Ok ? 0 : _nextMicros);
            if (result is { Ok: false, IsFinal: true })
                _importProblem = $"a change of the metadata was rejected: {result.Error}";
        });
    }

    /// <param name="Id">That of the primary.</param>
    /// <param name="TimeMs">The time that the nodes are to reach.</param>
    /// <param name="Shards">Those that exist at that time. There are none if it cannot be restored.</param>
    /// <param name="Summary">Has what the repository says.</param>
    private sealed record Reading(string Id, long TimeMs, ShardRecipe[] Shards, StandbyProgress Summary)
    {
        public Promotion? Promotion { get; init; }

        public string? Refusal { get; init; }
    }
}
