using System.Text;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Network.Transport;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Hosting;

/// <summary>Keeps the nodes that a recovery has declared lost from serving their old data, which they could do if they
/// return together. A node asks all addresses that it knows before it serves, and again while a member is missing. The
/// recovered cluster in turn notifies the lost nodes' addresses, because its own may all have changed. A node that has
/// been rejected once records that in the file "lost", and never starts from that directory again.</summary>
internal sealed class LostNodeFence(NodeRuntime node)
{
    private const long NotifyForMs = 30 * 86_400_000L;

    /// <summary>A machine that is down must not keep a restarted node from serving for long.</summary>
    private static readonly TimeSpan s_firstWait = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(2);

    private volatile bool _hasAsked;
    private bool _isLost;

    /// <summary>The other nodes have had their chance to reject this one.</summary>
    public bool HasAsked => _hasAsked;

    public bool IsLost => Volatile.Read(ref _isLost);

    /// <exception cref="IOException">The directory belongs to a node that was declared lost.</exception>
    public static void CheckDirectory(string directory, string diskId)
    {
        var path = PathIn(directory);
        if (File.Exists(path) && File.ReadAllText(path).Trim() == diskId)
        {
            throw new IOException($"data directory {directory}: {PeerGreeting.LostRefusal}. To read its old data in a "
                + $"network where neither clients nor the cluster can reach it, delete {path}");
        }
    }

    public async Task RunAsync(CancellationToken stop)
    {
        var first = AskAsync(node.Options.Join, stop);
        await Task.WhenAny(first, Task.Delay(s_firstWait, stop));
        _hasAsked = true;
        await first;
        while (true)
        {
            await Task.Delay(s_period, stop);
            var lost = await node.Core.Hosts.First.AskAsync(LostAddresses).WaitAsync(stop);
            await Task.WhenAll(lost.Select(at => node.Transport.NotifyAsync(at, stop)).Append(AskAsync([], stop)));
        }
    }

    /// <summary>Stops the node. The reason is recorded first, because the survivors may be unreachable at the next
    /// start.</summary>
    public void OnRejected(IOException reason)
    {
        if (reason.Message.Contains(PeerGreeting.LostRefusal, StringComparison.Ordinal) && node.Guard.Claim.Exists)
        {
            if (!Interlocked.Exchange(ref _isLost, true))
                _ = Task.Run(() => RecordAndStop(reason));
        }
        else
        {
            node.OnFatal(reason);
        }
    }

    private static string PathIn(string directory) => Path.Combine(directory, "lost");

    private void RecordAndStop(IOException reason)
    {
        node.Resp.State.SetSuspended(true);
        try
        {
            DurableFile.Write(PathIn(node.Options.Dir), Encoding.UTF8.GetBytes(node.Directory.Identity!.DiskId));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            reason = new IOException($"{reason.Message}. This could not be recorded: {failure.Message}", failure);
        }
        node.OnFatal(reason);
    }

    /// <summary>Whoever answers at a missing member's address may be the node that has replaced it.</summary>
    private async Task AskAsync(IEnumerable<HostPort> listed, CancellationToken stop)
    {
        if (!node.Guard.Claim.Exists)
            return;
        var missing = node.Peers.Where(peer => node.Transport.Link(peer.Node) is not { Connected: true })
            .Select(peer => new HostPort(peer.Host, peer.Port)).ToArray();
        var asking = Task.WhenAll(missing.Select(AskOneAsync));
        var others = (await Seeds.FindAsync(listed, stop)).Except([.. missing, node.Options.PeerAnnounce]);
        await Task.WhenAll(others.Select(AskOneAsync).Append(asking));

        async Task AskOneAsync(HostPort address)
        {
            if (await node.Transport.AskAsync(address, stop) is { Rejection: PeerGreeting.LostRefusal } answer)
                OnRejected(new IOException($"{answer.Greeting.Name} rejects this node: {answer.Rejection}"));
        }
    }

    /// <summary>Runs on the first loop. An address that a member has taken over needs no notice.</summary>
    private HostPort[] LostAddresses()
    {
        var meta = node.Core.Meta;
        if (!meta.IsLeader || node.Clock.WallMs - meta.State.Cluster?.RecoveredMs is not < NotifyForMs)
            return [];
        var lost = meta.State.Removed.Values.Where(each => each is { IsLost: true, PeerHost.Length: > 0 });
        return [.. lost.Select(AddressOf).Except(meta.State.Nodes.Values.Select(AddressOf))];

        static HostPort AddressOf(NodeRecord each) => new(each.PeerHost, each.PeerPort);
    }
}
