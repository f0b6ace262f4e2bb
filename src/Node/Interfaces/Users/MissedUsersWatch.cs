using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>A node without a controller keeps serving, but may have missed the deletion of a user. It therefore asks
/// the nodes that it reaches which version of the users they have applied. Owned by the first loop.</summary>
internal sealed class MissedUsersWatch(MetadataAccess access)
{
    /// <summary>After an ordinary election, the node catches up without disconnecting its clients.</summary>
    private const long PatienceMicros = 5_000_000;

    private const long AskPeriodMicros = 1_000_000;
    private const int NodesPerRound = 4;

    private long? _nextAskMicros;
    private long _newestVersion;
    private int _turn;
    private FirstCatchUp? _catchUp;

    /// <summary>Another node has newer users than this one.</summary>
    public bool HasMissed => _newestVersion > (access.Meta.State.Users?.Version ?? 0);

    public void Tick(long nowMicros)
    {
        if (access.Meta.LeaderNode != 0)
        {
            _nextAskMicros = null;
            ForgetOnceCaughtUp(nowMicros);
            return;
        }
        _catchUp = null;
        _nextAskMicros ??= nowMicros + PatienceMicros;
        if (nowMicros < _nextAskMicros)
            return;
        _nextAskMicros = nowMicros + AskPeriodMicros;
        int[] others = [.. access.Meta.State.Nodes.Keys
            .Where(node => node != access.Routing.SelfNode && access.Routing.IsReachable(node))];
        for (var asked = 0; asked < Math.Min(NodesPerRound, others.Length); asked++)
        {
            _turn = (_turn + 1) % others.Length;
            access.Questions.Ask(
                others[_turn], NodeQuestions.UsersVersion, default,
                answer => _newestVersion = Math.Max(_newestVersion, answer.Value));
        }
    }

    /// <summary>A recovery from a lost majority may have discarded the newer version.</summary>
    private void ForgetOnceCaughtUp(long nowMicros)
    {
        if (!HasMissed)
            return;
        _catchUp ??= new FirstCatchUp(access);
        _catchUp.Tick(nowMicros);
        if (_catchUp.IsDone)
            (_newestVersion, _catchUp) = (0, null);
    }
}
