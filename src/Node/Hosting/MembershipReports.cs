using Microsoft.Extensions.Logging;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Hosting;

/// <summary>Reports what happens to the cluster's members: the initial nodes that a new cluster waits for, this node's
/// restart, and elections in bulk. It runs on the first loop.</summary>
internal sealed class MembershipReports
{
    private const long LookMicros = 500_000;

    /// <summary>Nodes that are started together find each other sooner.</summary>
    private const long FirstLogMicros = 3_000_000;

    private const long LogAgainMicros = 30_000_000;

    private readonly NodeCore _core;
    private readonly Members _members;
    private readonly ClusterGuard _guard;
    private readonly ILogger _logger;
    private readonly ElectionWatch _elections = new();
    private long _nextLookMicros;
    private long? _nextLogMicros;
    private string _logged = "";

    /// <summary>The node has read its own disk by now, and has not talked to any other.</summary>
    public MembershipReports(NodeCore core, Members members, ClusterGuard guard, NodeOptions options, ILogger logger)
    {
        (_core, _members, _guard, _logger) = (core, members, guard, logger);
        var state = core.Meta.State;
        // The log shows an earlier start also where none of its entries is known to be committed yet.
        if (core.Hosts.First.Group(BootstrapLayout.MetaGroup)!.Raft.LastIndex.Value > 0)
        {
            core.Teller.Tell(
                new EventFields(EventTypes.NodeRestarted) { Node = options.Id, Release = ClusterViews.Version });
        }
        if (options.Demands.Replicas is { } asked && state.Cluster is { ReplicaCount: > 0 and var count }
            && asked != count)
            ControllerLog.ReplicaCountDiffers(logger, asked, count);
    }

    public void Tick(long nowMicros)
    {
        if (nowMicros < _nextLookMicros)
            return;
        _nextLookMicros = nowMicros + LookMicros;
        LogAwaited(_guard.IsEmpty ? [.. _core.Bootstrap.Awaited.Union(_guard.Silent)] : [], nowMicros);
        if (_elections.Look(_core.Meta.State, _core.Hosts.First.Clock.WallMs) is { } elections && _core.Meta.IsLeader)
            _core.Teller.Tell(elections);
    }

    private void LogAwaited(int[] awaited, long nowMicros)
    {
        _nextLogMicros ??= nowMicros + FirstLogMicros;
        if (awaited.Length == 0)
            return;
        var addresses = string.Join(", ", _members.Peers.Where(peer => awaited.Contains(peer.Node))
            .Select(peer => new HostPort(peer.Host, peer.Port)));
        if (addresses.Length == 0 || (nowMicros < _nextLogMicros && (_logged.Length == 0 || addresses == _logged)))
            return;
        (_logged, _nextLogMicros) = (addresses, nowMicros + LogAgainMicros);
        ControllerLog.AwaitingInitialNodes(_logger, addresses);
    }
}
