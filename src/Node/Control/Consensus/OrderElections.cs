using System.Reflection;
using System.Runtime.CompilerServices;
using DotNext.Net.Cluster.Consensus.Raft;
using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Control.Consensus;

/// <summary>Removes the needless waits from DotNext's elections. Nothing here affects who may win one.</summary>
internal sealed class OrderElections(RaftCluster cluster, OrderConnections connections, OrderSettings settings)
{
    private const string TimeoutField = "electionTimeout";

    private int _giveUps;

    /// <summary>How long a candidate waits for the remaining voters once a majority has answered. The answers may have
    /// been rejections, so the wait doubles after each election that fails. An election has two rounds of requests, and
    /// each must end before the election timeout.</summary>
    internal static int PatienceMs(int electionMs, int giveUps) =>
        Math.Min((electionMs / 8) << Math.Min(giveUps / 2, 3), electionMs * 3 / 4);

    /// <summary>Throws a <see cref="FileLoadException"/> unless the class has the private field that
    /// <see cref="CampaignAtOnce"/> uses. The runtime would look for it only at the first call.</summary>
    public static void CheckLibrary(Type cluster)
    {
        if (cluster.GetField(TimeoutField, BindingFlags.Instance | BindingFlags.NonPublic)?.FieldType == typeof(int))
            return;
        throw new FileLoadException(
            $"ShardStore cannot use version {cluster.Assembly.GetName().Version} of DotNext.Net.Cluster, in which the "
            + $"integer field {cluster.Name}.{TimeoutField} is missing; reinstall ShardStore, or build it with the "
            + "version in Directory.Packages.props");
    }

    public static void CheckLibrary() => CheckLibrary(typeof(RaftCluster<RaftClusterMember>));

    /// <summary>For one node of a new cluster, before DotNext starts: it asks for votes at every heartbeat until
    /// another voter is there to answer. DotNext has no public way to start an election, so a new cluster would
    /// otherwise be idle for an election timeout.</summary>
    public void CampaignAtOnce()
    {
        var normalMs = Private<RaftClusterMember>.ElectionTimeoutMs(cluster);
        Volatile.Write(ref Private<RaftClusterMember>.ElectionTimeoutMs(cluster), settings.HeartbeatMs / 2);
        connections.Answered += Restore;

        void Restore()
        {
            connections.Answered -= Restore;
            Volatile.Write(ref Private<RaftClusterMember>.ElectionTimeoutMs(cluster), normalMs);
        }
    }

    /// <param name="isLeader">Whether DotNext names this node as the leader.</param>
    /// <param name="mayCampaign">Whether this node may start an election within half an election timeout.</param>
    /// <param name="stop">Ends the loop.</param>
    public async Task RunAsync(Func<bool> isLeader, Func<bool> mayCampaign, CancellationToken stop)
    {
        cluster.LeaderChanged += (_, leader) =>
        {
            if (leader is not null)
                Volatile.Write(ref _giveUps, 0);
        };
        while (true)
        {
            await Polling.NextAsync(TimeSpan.FromMilliseconds(settings.ElectionMs / (mayCampaign() ? 8 : 2)), stop);
            if (isLeader())
                continue;
            GiveUpOnSilentVoters();
            await DropClosedConnectionsAsync();
        }
    }

    /// <summary>DotNext counts votes only when every voter has answered or failed, and abandons an election before a
    /// request times out. Beside a voter that is connected but silent, no candidate would ever win. A shorter request
    /// timeout is no remedy, because a leader needs a long one for slow disks.</summary>
    private void GiveUpOnSilentVoters()
    {
        int[] voters = [.. cluster.Members.Select(member => OrderMembers.NodeOf(member.EndPoint))];
        if (connections.GiveUpOnSilent(voters, PatienceMs(settings.ElectionMs, Volatile.Read(ref _giveUps))))
            Interlocked.Increment(ref _giveUps);
    }

    /// <summary>DotNext notices that a connection has closed only when a request fails on it. Followers send no
    /// requests, so after another voter has restarted, their next election would fail.</summary>
    private async Task DropClosedConnectionsAsync()
    {
        foreach (var member in cluster.Members)
        {
            if (!connections.TryForgetClosed(OrderMembers.NodeOf(member.EndPoint)))
                continue;
            // The call fails if the member has just been removed, and then it has no connection either.
            await member.CancelPendingRequestsAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static class Private<TMember> where TMember : class, IRaftClusterMember, IDisposable
    {
        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = TimeoutField)]
        public static extern ref int ElectionTimeoutMs(RaftCluster<TMember> cluster);
    }
}
