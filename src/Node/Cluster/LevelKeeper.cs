using ShardStore.Engine;
using ShardStore.Node.Metadata;

namespace ShardStore.Node.Cluster;

/// <summary>Sees that this node knows which commands the others read. Each reports that itself when it starts, but a
/// replica of an older release does not keep it: after its own upgrade this node asks, and reports for them. First
/// loop.</summary>
public sealed class LevelKeeper(int self, MetaGroup meta, ControlPlane control)
{
    /// <summary>Longer than a node that has just started takes to report itself.</summary>
    private const long PeriodMicros = 5_000_000;
    private readonly HashSet<int> _reminded = [];
    private long _nextMicros;
    private int _asked;

    public void Tick(long nowMicros)
    {
        if (nowMicros < _nextMicros)
            return;
        var isFirst = _nextMicros == 0;
        _nextMicros = nowMicros + PeriodMicros;
        if (isFirst)
            return;
        // One at a time, in turns: one that is down must not keep the others from being asked.
        var behind = meta.State.Nodes.Values.Where(node => node.Level < CommandLevel.Current || LacksLimits(node))
            .ToArray();
        if (behind.Length == 0)
            return;
        var node = behind.FirstOrDefault(node => node.Number > _asked) ?? behind[0];
        _asked = node.Number;
        if (node.Number != self)
            control.Ask(node.Number, new ControlRequest { Id = 0, Kind = ControlKind.TellLevel }, OnAnswer);
    }

    private void OnAnswer(ControlReply reply)
    {
        if (!reply.Ok || !meta.State.Nodes.TryGetValue(_asked, out var node))
            return;
        if ((int)reply.Index <= node.Level && !LacksLimits(node))
            return;
        _reminded.Add(node.Number);
        meta.Propose(new ReportNode(node with { Level = (int)reply.Index }), _ => _nextMicros = 0);
    }

    /// <summary>They were lost in the same way. A node that finds itself reported without them reports anew.</summary>
    private bool LacksLimits(NodeRecord node) => node.Limits is null && !_reminded.Contains(node.Number)
        && meta.State.Nodes.GetValueOrDefault(self)?.Limits is not null;
}
