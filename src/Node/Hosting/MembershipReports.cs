using Microsoft.Extensions.Logging;
using ShardStore.Node.Admin.Views;
using ShardStore.Node.Cluster;
using ShardStore.Node.Events;

namespace ShardStore.Node.Hosting;

/// <summary>Reports what happens to the cluster's members: the initial nodes that a new cluster waits for, this node's
/// restart, and elections in bulk. It runs on the first loop.</summary>
internal sealed class MembershipReports
{
    private const long LookMicros = 500_000;

    /// <summary>Nodes that are started together find each other sooner.</summary>
    private const long FirstLogMicros = 3_000_000;

    private const long LogAgainMicros = 30_000_000;

    private readonly NodeRuntime _node;
    private readonly ILogger _logger;
    private readonly ElectionWatch _elections = new();
    private long _nextLookMicros;
    private long? _nextLogMicros;
    private string _logged = "";

    /// <summary>The node has read its own disk by now, and has not talked to any other.</summary>
    public MembershipReports(NodeRuntime node, ILogger logger)
    {
        (_node, _logger) = (node, logger);
        var state = node.Core.Meta.State;
        // The log shows an earlier start also where none of its entries is known to be committed yet.
        if (node.Core.Hosts.First.Group(ClusterFounding.MetaGroup)!.Raft.LastIndex.Value > 0)
        {
            node.Core.Teller.Tell(
                new EventFields(EventTypes.NodeRestarted) { Node = node.Options.Id, Release = ClusterViews.Version });
        }
        if (node.Options.Demands.Replicas is { } asked && state.Cluster is { ReplicaCount: > 0 and var count }
            && asked != count)
            ControllerLog.ReplicaCountDiffers(logger, asked, count);
    }

    public void Tick(long nowMicros)
    {
        if (nowMicros < _nextLookMicros)
            return;
        _nextLookMicros = nowMicros + LookMicros;
        var core = _node.Core;
        LogAwaited([.. core.Bootstrap.Awaited], nowMicros);
        if (_elections.Look(core.Meta.State, _node.Clock.WallMs) is { } elections && core.Meta.IsLeader)
            core.Teller.Tell(elections);
    }

    private void LogAwaited(int[] awaited, long nowMicros)
    {
        _nextLogMicros ??= nowMicros + FirstLogMicros;
        var addresses = string.Join(", ", _node.Peers.Where(peer => awaited.Contains(peer.Node))
            .Select(peer => new HostPort(peer.Host, peer.Port)));
        if (addresses.Length == 0 || (nowMicros < _nextLogMicros && (_logged.Length == 0 || addresses == _logged)))
            return;
        (_logged, _nextLogMicros) = (addresses, nowMicros + LogAgainMicros);
        ControllerLog.AwaitingInitialNodes(_logger, addresses);
    }
}
