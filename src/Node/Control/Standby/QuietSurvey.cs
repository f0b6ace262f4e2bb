using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Standby;

/// <summary>Finds out that a cluster's content can no longer change. First, every node must confirm that it rejects
/// writes, because any of them could become a leader. Only then does it count that a shard's leader has applied all
/// that it has accepted. Owned by the controller's first loop.</summary>
/// <param name="access">Of the controller.</param>
/// <param name="id">The <see cref="RoleRecord.QuietId"/>.</param>
internal sealed class QuietSurvey(MetadataAccess access, long id)
{
    private readonly HashSet<int> _confirmed = [];
    private readonly HashSet<int> _quiet = [];

    /// <summary>What the last survey has found to be missing, or null.</summary>
    public string? Awaited { get; private set; }

    /// <summary>No write is later.</summary>
    public long QuietMs { get; private set; }

    /// <summary>No key has had a higher version.</summary>
    public ulong Version { get; private set; }

    public bool HasKeys { get; private set; }

    private MetaState State => access.Meta.State;

    /// <summary>The other properties are final once <see cref="Awaited"/> is null in <paramref name="done"/>.</summary>
    public void Run(Action done)
    {
        int[] nodes = [.. State.Nodes.Keys];
        var isClosed = _confirmed.IsSupersetOf(nodes) && State.Reshards.Active is null;
        access.Questions.Gather(nodes, StandbyQuestions.Quiet, id, answers =>
        {
            _confirmed.UnionWith(answers.Where(each => each.Answer.Ok).Select(each => each.Node));
            if (isClosed)
                NoteQuiet([.. answers.SelectMany(each => each.Answer.Value ?? [])]);
            Awaited = State.Nodes.Values.FirstOrDefault(node => !_confirmed.Contains(node.Number)) is { } silent
                ? $"{silent.Name} has not confirmed that it rejects writes; start it, or remove it"
                : State.Reshards.Active is { } reshard ? $"{ReshardRules.Name(reshard)} is still in progress"
                : State.Shards.Keys.FirstOrDefault(shard => !_quiet.Contains(shard)) is > 0 and var busy
                ? $"shard {busy} has not finished its writes" : null;
            done();
        });
    }

    private void NoteQuiet(QuietReport[] reports)
    {
        foreach (var shard in reports.GroupBy(report => report.Replica.Shard).Where(each => !_quiet.Contains(each.Key)))
        {
            var leader = ReplicaReport.ConfirmedLeader(shard.Select(report => report.Replica));
            if (shard.FirstOrDefault(report => report.IsQuiet && report.Replica == leader) is not { } quiet)
                continue;
            _quiet.Add(shard.Key);
            QuietMs = Math.Max(QuietMs, Math.Max(leader!.ClockMs, access.Host.Clock.WallMs));
            (Version, HasKeys) = (Math.Max(Version, leader.Version), HasKeys || quiet.HasKeys);
        }
    }
}
