using System.Collections.Immutable;
using ShardStore.Node.Admin;
using ShardStore.Node.Admin.Contracts;
using ShardStore.Node.Transport;

namespace ShardStore.Node.Hosting;

/// <summary>Finds members that have come back under other addresses than those on record. While one of them is not
/// connected, whoever answers at the addresses that this node was started with is asked who it is.</summary>
internal sealed class MemberSearch(
    NodeOptions options, ClusterMembership self, TcpPeerTransport transport, Action<IOException> onForeign)
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1);

    /// <summary>Reached while a member stays away, as a dead one does.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(15);

    // By number, each with the address it was known by: a newer record is right again.
    private ImmutableDictionary<int, (PeerAddress Now, PeerAddress? Before)> _found =
        ImmutableDictionary<int, (PeerAddress, PeerAddress?)>.Empty;

    /// <param name="peers">As they are known, found ones included.</param>
    /// <param name="changed">One was found.</param>
    /// <param name="stop">Ends the search.</param>
    public async Task RunAsync(Func<ImmutableArray<PeerAddress>> peers, Action changed, CancellationToken stop)
    {
        var pause = PauseMin;
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var known = peers();
            if (stop.IsCancellationRequested || !(known.IsEmpty || known.Any(IsMissing)))
            {
                pause = PauseMin;
                continue;
            }
            await SearchAsync(known, changed, stop);
            pause = TimeSpan.FromSeconds(Math.Min(2 * pause.TotalSeconds, PauseMax.TotalSeconds));
        }
    }

    /// <summary>Those that nothing was known of.</summary>
    public IEnumerable<PeerAddress> Newcomers =>
        _found.Values.Where(found => found.Before is null).Select(found => found.Now);

    /// <summary>Where a member is by now.</summary>
    public PeerAddress AddressOf(PeerAddress known) =>
        _found.TryGetValue(known.Node, out var found) && IsAt(known, found.Before) ? found.Now : known;

    private static bool IsAt(PeerAddress peer, PeerAddress? other) =>
        other is not null && IsAt(peer, new HostPort(other.Host, other.Port));

    private static bool IsAt(PeerAddress peer, HostPort address) =>
        (peer.Host, peer.Port) == (address.Host, address.Port);

    private bool IsMissing(PeerAddress peer) => transport.Link(peer.Node) is not { Connected: true };

    private async Task SearchAsync(ImmutableArray<PeerAddress> known, Action changed, CancellationToken stop)
    {
        var foreign = new List<string>();
        var addresses = (await AddressesAsync(stop)).Where(address => address != options.PeerAnnounce).ToArray();
        foreach (var address in addresses)
        {
            if (known.Any(peer => IsAt(peer, address) && !IsMissing(peer))
                || await transport.AskAsync(address.Host, address.Port, stop) is not var (member, clusterId))
                continue;
            if (clusterId != self.ClusterId)
                foreign.Add(clusterId);
            else if (member.Node != self.Number)
                Note(member, known.FirstOrDefault(peer => peer.Node == member.Node), changed);
        }
        if (2 * foreign.Count > addresses.Length)
            onForeign(new IOException($"data directory {options.Dir}: {Mismatch(foreign[0])}"));
    }

    private string Mismatch(string theirs)
    {
        var plane = ControlPlaneKinds.Of(theirs).ToString().ToLowerInvariant();
        return ControlPlaneKinds.Unmarked(theirs) == ControlPlaneKinds.Unmarked(self.ClusterId)
            ? $"was created for another control plane than the nodes in --join, which use {plane}; start this node "
                + $"with an empty --dir and --control-plane {plane}"
            : $"belongs to cluster id {self.ClusterId}, but the nodes in --join belong to cluster id {theirs}; start "
                + "the node with its own --dir, or with the members of its own cluster";
    }

    private void Note(PeerAddress member, PeerAddress? before, Action changed)
    {
        if (before is not null && (IsAt(before, member) || !IsMissing(before)))
            return;
        if (_found.TryGetValue(member.Node, out var earlier) && earlier.Now == before)
            before = earlier.Before;
        _found = _found.SetItem(member.Node, (member, before));
        changed();
    }

    private async Task<IReadOnlyList<HostPort>> AddressesAsync(CancellationToken stop)
    {
        if (options.Enter is null)
            return await Seeds.FindAsync(options.Join, stop);
        foreach (var member in await Seeds.FindAsync([options.Enter], stop))
        {
            try
            {
                using var admin = new AdminClient(new Uri($"http://{member}"));
                var nodes = await admin.GetAsync("nodes", AdminJson.Default.IReadOnlyListNodeView, stop);
                return [.. nodes.Where(node => node.PeerHost.Length > 0)
                    .Select(node => new HostPort(node.PeerHost, node.PeerPort))];
            }
            catch (Exception unanswered) when (unanswered is IOException or AdminProblemException)
            {
                // That node may be gone for good; another may answer.
                continue;
            }
        }
        // The others may still find this one.
        return [];
    }
}
