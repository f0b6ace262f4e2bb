using System.Collections.Immutable;
using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Migration;

/// <summary>Advances one split or merge on the controller. It polls the children's replicas and records each stage in
/// the metadata before acting on it, so a new controller can continue at any point.</summary>
internal sealed class ReshardDriver(
    ReplicaHost host, MetaGroup meta, QuestionExchange questions, MigrationTiming pace, long id)
{
    private readonly Dictionary<(int Shard, int Node), CopyStatus> _copies = [];
    private readonly HashSet<(int Shard, int Node, ControlKind Kind)> _asking = [];
    private readonly Dictionary<int, long> _heardMicros = [];
    private ImmutableArray<float>[]? _shares;
    private (ReshardStage Stage, int Finished, long Bytes) _progress;
    private long _progressMicros;
    private long? _readyMicros;
    private long _nextLookMicros;
    private long _migration;
    private bool _isProposing;
    private bool _hasAskedShares;

    public long Id => id;

    private ReshardRecord Record => meta.State.Reshards.Records[id];

    private IEnumerable<ShardRecord> Children => Record.Children.Select(range => ShardOf(range.Id));

    /// <inheritdoc cref="MigrationDriver.IsDown"/>
    public required Func<int, bool> IsDown { get; init; }

    public void Tick(long nowMicros)
    {
        if (_isProposing || nowMicros < _nextLookMicros)
            return;
        _nextLookMicros = nowMicros + (pace.PollMs * 1000L);
        NoteProgress(nowMicros);
        if (Record.Stage == ReshardStage.Aligning)
        {
            Align();
            return;
        }
        AskForStatus(nowMicros);
        if (Record.Stage == ReshardStage.Copying)
            AwaitCopies(nowMicros);
        else if (Record.Stage == ReshardStage.Sealing)
            Seal();
        else if (Children.All(child => IsDurable(child, nowMicros) && IsArchived(child, nowMicros)))
            Advance(ReshardStage.Done);
    }

    /// <summary>Moves the replicas of a merge's second shard, one at a time.</summary>
    private void Align()
    {
        var (first, second) = (ShardOf(Record.Parents[0].Id), ShardOf(Record.Parents[1].Id));
        if (meta.State.ActiveMigrations.Any(migration => migration.Shard == second.Id))
            return;
        var (wanted, held) = (first.Replicas.Select(each => each.Node), second.Replicas.Select(each => each.Node));
        if (meta.State.Migrations.GetValueOrDefault(_migration) is { Stage: MigrationStage.Failed } failed)
        {
            Advance(ReshardStage.Failed, $"shard {second.Id} could not be moved: {failed.Error}");
        }
        else if (ReshardRules.AreAligned(first, second))
        {
            Advance(ReshardStage.Copying);
        }
        else
        {
            var move = new StartMigration(
                MoveKind.ReplicaMove, second.Id, held.Except(wanted).First(), wanted.Except(held).First(),
                $"to merge it with shard {first.Id}", Urgency: 0);
            Propose(move with { IsForMerge = true }, OnMoveStarted);
        }
    }

    private void OnMoveStarted(MetaResult result)
    {
        _migration = result.Id;
        if (result is { Ok: false, IsFinal: true } && meta.State.Reshards.Active?.Stage == ReshardStage.Aligning)
            Advance(ReshardStage.Failed, result.Error);
    }

    private void AwaitCopies(long nowMicros)
    {
        if (WhyGiveUp(nowMicros) is { } reason)
        {
            Advance(ReshardStage.Failed, reason);
            return;
        }
        AskForShares();
        var hasOneLeader = AlignLeaders();
        if (!Children.All(child => child.Replicas.All(replica => CopyOf(child, replica) is { IsCaughtUp: true })))
            return;
        // Different leaders only cost the clients a redirect, so they are not worth a long wait.
        _readyMicros ??= nowMicros;
        if (hasOneLeader || nowMicros - _readyMicros > pace.MarkerMs * 1000L)
            Advance(ReshardStage.Sealing);
    }

    /// <summary>Whether all shards are led where the first parent is. Otherwise, it asks for that.</summary>
    private bool AlignLeaders()
    {
        var leader = ShardOf(Record.Parents[0].Id).LeaderNode;
        var others = Record.Shards.Select(ShardOf).Where(shard => shard.LeaderNode != leader).ToList();
        foreach (var shard in others)
        {
            if (shard.Replicas.FirstOrDefault(replica => replica.Node == leader) is { } to)
                Ask(shard.LeaderNode, shard.Id, ShardQuestions.TransferLeader, new(shard.Id, to.ReplicaId));
        }
        return others.Count == 0;
    }

    private void Seal()
    {
        AskForShares();
        // Any open replica proves that the parents' seals are committed.
        if (!Children.All(child => child.Replicas.Any(replica => CopyOf(child, replica) is { IsOpen: true })))
        {
            foreach (var parent in Record.Parents.Select(range => ShardOf(range.Id)))
                Ask(parent.LeaderNode, parent.Id, ShardQuestions.Seal, new(parent.Id, [.. Record.Children]));
        }
        else if (_shares is { } shares)
        {
            Propose(new AdvanceReshard(id, ReshardStage.Sealing, ReshardStage.Retiring)
            {
                Children = [.. Children.Zip(shares, (child, share) => new ChildMeasures(BytesOf(child), share))],
            });
        }
    }

    /// <summary>A majority is enough, but a replica that loses its parents first has to fetch the whole shard.
    /// </summary>
    private bool IsDurable(ShardRecord child, long nowMicros)
    {
        var lacking = child.Replicas.Where(replica => CopyOf(child, replica) is not { IsDurable: true }).ToList();
        return 2 * lacking.Count < child.Replicas.Length
            && (lacking.All(replica => !IsConnected(replica.Node)) || IsStuck(nowMicros));
    }

    /// <summary>A continuous backup has a gap if the parents are deleted before it has the end of their logs.</summary>
    private bool IsArchived(ShardRecord child, long nowMicros) => !host.Archive.Lacks(child.Id) || IsStuck(nowMicros);

    private string? WhyGiveUp(long nowMicros)
    {
        if (_copies.FirstOrDefault(copy => copy.Value.LacksDiskSpace).Key.Node is > 0 and var full)
            return $"{NameOf(full)} does not have enough free disk space for a second copy of the data";
        var patienceMicros = Math.Min(pace.TargetDownSecondsMax, pace.StageSecondsMax) * 1_000_000L;
        if (_heardMicros.FirstOrDefault(heard => nowMicros - heard.Value > patienceMicros).Key is > 0 and var silent)
            return $"{NameOf(silent)} has not answered for {patienceMicros / 1_000_000} s";
        return IsStuck(nowMicros) ? $"the copy has made no progress for {pace.StageSecondsMax} s" : null;
    }

    private bool IsStuck(long nowMicros) => nowMicros - _progressMicros > pace.StageSecondsMax * 1_000_000L;

    /// <summary>Only a copy that grows beyond its previous size counts, so one that keeps restarting is given up.
    /// </summary>
    private void NoteProgress(long nowMicros)
    {
        var unfinished = _copies.Values.Where(copy => !copy.IsCaughtUp && !copy.IsOpen).ToList();
        var progress = (Record.Stage, _copies.Count - unfinished.Count, unfinished.Sum(copy => copy.Bytes));
        if (progress.CompareTo(_progress) > 0)
            (_progress, _progressMicros) = (progress, nowMicros);
    }

    private void AskForStatus(long nowMicros)
    {
        var replicas = Children.SelectMany(child => child.Replicas.Select(each => (child.Id, each.Node)));
        foreach (var (shard, node) in replicas)
        {
            _heardMicros.TryAdd(node, nowMicros);
            Ask(node, shard, ShardQuestions.Copy, shard, reply =>
            {
                if (reply.Value is { } status)
                    (_copies[(shard, node)], _heardMicros[node]) = (status, host.NowMicros);
                else
                    _copies.Remove((shard, node));
            });
        }
    }

    private void AskForShares()
    {
        if (_hasAskedShares)
            return;
        _hasAskedShares = true;
        new SlotLoadQuery(meta, questions).SharesByHour(Record.Children, shares => _shares = shares);
    }

    private CopyStatus? CopyOf(ShardRecord child, ReplicaRecord replica) =>
        _copies.GetValueOrDefault((child.Id, replica.Node));

    private long BytesOf(ShardRecord child) => child.Replicas.Max(replica => CopyOf(child, replica)?.Bytes ?? 0);

    private ShardRecord ShardOf(int shard) =>
        meta.State.Shards.GetValueOrDefault(shard) ?? meta.State.Reshards.Unmapped[shard];

    private bool IsConnected(int node) =>
        node == host.Options.Node || (host.Transport.Link(node) is { Connected: true } && !IsDown(node));

    private string NameOf(int node) => meta.State.Nodes.GetValueOrDefault(node)?.Name ?? $"node {node}";

    /// <summary>A node that is slow to answer gets no second question, and does not hold up the others.</summary>
    private void Ask<TRequest, TReply>(
        int node, int shard, Question<TRequest, TReply> question, TRequest request, Action<Answer<TReply>>? then = null)
    {
        var key = (shard, node, question.Kind);
        if (node == 0 || !_asking.Add(key))
            return;
        questions.Ask(node, question, request, reply =>
        {
            _asking.Remove(key);
            then?.Invoke(reply);
        });
    }

    private void Advance(ReshardStage next, string error = "") =>
        Propose(new AdvanceReshard(id, Record.Stage, next) { Error = error });

    private void Propose(MetaCommand command, Action<MetaResult>? then = null)
    {
        _isProposing = true;
        meta.Propose(command, result =>
        {
            (_isProposing, _nextLookMicros) = (false, result.Ok ? 0 : _nextLookMicros);
            then?.Invoke(result);
        });
    }
}
