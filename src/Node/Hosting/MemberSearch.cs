using System.Collections.Immutable;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Hosting;

/// <summary>Finds members that have come back under other addresses than those on record. While one of them is not
/// connected, whoever answers at the addresses that this node was started with is asked who it is. The answers also
/// go to the <see cref="ClusterGuard"/>.</summary>
internal sealed class MemberSearch(
    NodeOptions options, ClusterMembership self, TcpPeerTransport transport, ClusterGuard guard,
    Action<IOException> onRejected)
{
    private const int MembersPerSearch = 3;

    /// <summary>Limits how long a new cluster continues to serve after a node of an older one has returned.</summary>
    private static readonly TimeSpan PauseWhileIncomplete = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1);

    /// <summary>Reached while a member stays away, as a dead one does.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(15);

    // By number, each with the address it was known by: a newer record is right again.
    private ImmutableDictionary<int, (PeerAddress Now, PeerAddress? Before)> _found =
        ImmutableDictionary<int, (PeerAddress, PeerAddress?)>.Empty;

    private int _turn;
    private volatile bool _hasSearched;

    /// <summary>Restarts an empty initial node as a new member. Returns false if it is not configured to.</summary>
    public required Func<bool> TryRejoin { get; init; }

    /// <summary>The initial nodes have been asked once, if there was a reason to.</summary>
    public bool HasSearched => _hasSearched;

    /// <param name="peers">As they are known, found ones included.</param>
    /// <param name="changed">One was found.</param>
    /// <param name="stop">Ends the search.</param>
    public async Task RunAsync(Func<ImmutableArray<PeerAddress>> peers, Action changed, CancellationToken stop)
    {
        if (!guard.IsComplete)
            await SearchAsync(peers(), changed, stop);
        _hasSearched = true;
        var pause = PauseMin;
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(guard.IsComplete ? pause : PauseWhileIncomplete, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var known = peers();
            if (stop.IsCancellationRequested || (guard.IsComplete && !IsAnyMissing(known)))
            {
                await guard.EndSearchAsync([]);
                pause = PauseMin;
                continue;
            }
            await SearchAsync(known, changed, stop);
            pause = guard.Conflict is null && guard.IsComplete
                ? TimeSpan.FromSeconds(Math.Min(2 * pause.TotalSeconds, PauseMax.TotalSeconds)) : PauseMin;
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

    private bool IsAnyMissing(ImmutableArray<PeerAddress> known) => known.IsEmpty || known.Any(IsMissing);

    private async Task SearchAsync(ImmutableArray<PeerAddress> known, Action changed, CancellationToken stop)
    {
        HostPort[] listed = options.Enter is null || IsAnyMissing(known)
            ? [.. (await AddressesAsync(stop)).Where(address => address != options.PeerAnnounce)] : [];
        HostPort[] asked = [.. listed
            .Where(address => guard.IsEmpty || !known.Any(peer => IsAt(peer, address) && !IsMissing(peer)))
            .Union(guard.IsComplete ? [] : OthersToAsk(known))
            .Union(guard.IsEmpty ? await Rejoining.LaterPeersAsync(options, stop) : [])];
        var (answers, conflicting) = (new List<PeerAnswer>(), new List<PeerAnswer>());
        await foreach (var asking in Task.WhenEach(asked.Select(address => transport.AskAsync(address, stop))))
        {
            if (await asking is not { } answer)
                continue;
            (guard.Observe(answer) ? conflicting : answers).Add(answer);
            await guard.SaveAsync();
        }
        await guard.EndSearchAsync(conflicting);
        // Without a name server's answer, nothing is known about the other initial nodes.
        if (stop.IsCancellationRequested || (guard.IsEmpty && asked.Length == 0 && self.NodeCount > 1))
            return;
        if (WhyNotToRun(answers, listed) is { } reason)
        {
            if (!(guard.IsEmpty && answers.Exists(IsFromOwnCluster) && TryRejoin()))
                onRejected(new IOException(reason));
            return;
        }
        foreach (var answer in answers.Where(answer => !IsForeign(answer) && answer.Member.Node != self.Number))
        {
            // During the first search, a member is missing only because it has not been dialled yet.
            var before = known.FirstOrDefault(peer => peer.Node == answer.Member.Node);
            if (before is null || _hasSearched)
                Note(answer.Member, before, changed);
        }
    }

    /// <summary>The members that are missing, and a few of the others in turn. Those pass on what they know about an
    /// older cluster, which a node that has joined later cannot find itself.</summary>
    private IEnumerable<HostPort> OthersToAsk(ImmutableArray<PeerAddress> known)
    {
        var first = _turn = known.IsEmpty ? 0 : (_turn + MembersPerSearch) % known.Length;
        return known.Where((peer, at) => IsMissing(peer) || (at + first) % known.Length < MembersPerSearch)
            .Select(peer => new HostPort(peer.Host, peer.Port));
    }

    private string? WhyNotToRun(List<PeerAnswer> answers, HostPort[] listed)
    {
        if (answers.Find(answer => answer.Rejection == PeerGreeting.LostRefusal) is { } survivor)
            return $"{survivor.Greeting.Name} rejects this node: {survivor.Rejection}";
        var against = guard.IsEmpty ? guard.CheckBootstrap(answers) : [];
        if (against.Length > 0)
            return IsForeign(against[0]) ? Mismatch(against[0].Greeting.ClusterId) : Rejection(against);
        // Empty nodes that find this node's cluster exit themselves.
        PeerAnswer[] foreign = [.. answers.Where(answer =>
            IsForeign(answer) && listed.Contains(answer.Address) && (answer.HasCluster || guard.IsEmpty))];
        return 2 * foreign.Length > listed.Length ? Mismatch(foreign[0].Greeting.ClusterId) : null;
    }

    /// <summary>The cluster that this node's settings describe exists, and does not accept it as that initial node.
    /// </summary>
    private bool IsFromOwnCluster(PeerAnswer answer) => answer is { HasCluster: true, Rejection: { } rejection }
        && !IsForeign(answer) && !rejection.StartsWith(PeerAnswer.CertificateRejection, StringComparison.Ordinal);

    private bool IsForeign(PeerAnswer answer) => answer.Greeting.ClusterId != self.ClusterId;

    private string Rejection(PeerAnswer[] against) =>
        $"{against.DistinctBy(answer => answer.Greeting.DiskId).Count()} of {self.NodeCount - 1} members reject this "
        + $"node: {against[0].Rejection}. No new cluster is bootstrapped while {against[0].Greeting.Name} at "
        + $"{against[0].Address} answers for the existing one. If a majority of its nodes has lost its data for good, "
        + "run `shardstore ctl recover plan --lost NAMES` against a survivor, or restore a backup into a new cluster";

    private string Mismatch(string theirs)
    {
        var plane = ControlPlaneKinds.Of(theirs).ToString().ToLowerInvariant();
        var problem = ControlPlaneKinds.Unmarked(theirs) == ControlPlaneKinds.Unmarked(self.ClusterId)
            ? $"was created for another control plane than the nodes in --join, which use {plane}; start this node "
                + $"with an empty --dir and --control-plane {plane}"
            : $"belongs to cluster id {self.ClusterId}, but the nodes in --join belong to cluster id {theirs}; start "
                + "the node with its own --dir, or with the members of its own cluster, or use an empty --dir and "
                + "--join-existing to add it to theirs";
        return $"data directory {options.Dir}: {problem}";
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
