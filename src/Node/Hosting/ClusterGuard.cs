using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Hosting;

/// <summary>Keeps initial nodes that have lost their data from silently replacing their cluster by an empty one. A
/// node without a cluster connects to no peer until it has asked the other initial nodes, and bootstraps only once all
/// have answered. If an operator overrides that, the new cluster is suspended when a survivor of an older one returns.
/// Thread-safe.</summary>
/// <param name="directory">The node's data directory.</param>
/// <param name="self">Who this node is.</param>
/// <param name="transport">Asks a peer before it is accepted.</param>
/// <param name="recovered">What its log knows beyond its metadata.</param>
internal sealed class ClusterGuard(
    string directory, ClusterMembership self, TcpPeerTransport transport, RecoveredMembers recovered) : IPeerGuard
{
    /// <summary>Shorter than the handshake that waits for the answer.</summary>
    private static readonly TimeSpan s_askTimeout = TimeSpan.FromSeconds(2);

    private readonly OlderNodeFile _older = new(directory);
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _mayConnect = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Membership _members = new(ClusterClaim.None, [], []);
    private volatile ClusterConflict? _second;
    private volatile ClusterConflict? _suspension;
    private volatile bool _mayBootstrap;
    private volatile int[] _answered = [];

    /// <summary>Raised on any thread after <see cref="Conflict"/> has changed.</summary>
    public event Action? Changed;

    public ClusterConflict? Conflict => _suspension ?? _second;

    public ClusterClaim Claim => _members.Cluster with { OlderNodes = _older.Nodes };

    /// <summary>No initial node has answered for an existing cluster.</summary>
    public bool MayBootstrap => _mayBootstrap;

    /// <summary>The initial nodes that did not answer when they were last asked, and so may hold a cluster.</summary>
    public IEnumerable<int> Silent => Enumerable.Range(1, self.NodeCount).Except([self.Number, .. _answered]);

    /// <summary>An initial node that has not joined may still turn out to belong to an older cluster.</summary>
    public bool IsComplete => _members.Cluster.IsComplete;

    /// <summary>This is an initial node that knows no cluster yet.</summary>
    public bool IsEmpty => self.NodeCount > 0 && !_members.Cluster.Exists && _older.Nodes.Count == 0;

    /// <summary>Is called before the node talks to any peer, and whenever its members change.</summary>
    public void Note(MetaState state)
    {
        NodeRecord[] nodes = [.. recovered.NodesOf(state)];
        _members = new Membership(
            recovered.ClaimOf(state), [.. nodes.Select(node => node.DiskId)],
            [.. nodes.Select(node => KeyOf(new HostPort(node.PeerHost, node.PeerPort)))]);
        if (!IsEmpty)
            _mayConnect.TrySetResult();
        Update();
    }

    /// <summary>Takes the answers of all initial nodes while <see cref="IsEmpty"/>. Returns those that prove that this
    /// node must not start: they have a cluster, and this node is not welcome in it.</summary>
    public PeerAnswer[] CheckBootstrap(IReadOnlyList<PeerAnswer> answers)
    {
        _mayBootstrap = !answers.Any(answer => answer.HasCluster);
        _answered = [.. answers.Where(answer => !answer.HasCluster && answer.Greeting.ClusterId == self.ClusterId)
            .Select(answer => answer.Greeting.Node)];
        PeerAnswer[] against = [.. answers.Where(answer => answer is { HasCluster: true, Rejection: not null })];
        if (against.Length == 0)
            _mayConnect.TrySetResult();
        return against;
    }

    /// <summary>Returns whether an answer comes from a cluster that is in conflict with this one.</summary>
    public bool Observe(PeerAnswer answer)
    {
        var (members, peer) = (_members, answer.Greeting);
        if (!members.Cluster.Exists || !answer.HasCluster)
            return false;
        if (answer.Claim.ClusterId == members.Cluster.ClusterId)
        {
            Merge(answer.Claim.OlderNodes);
            return false;
        }
        if (!members.Cluster.IsComplete && IsOlder(answer, members.Cluster) && !members.DiskIds.Contains(peer.DiskId)
            && !members.Addresses.Contains(KeyOf(answer.Address)))
        {
            Merge([new OlderNode(peer.Name, KeyOf(answer.Address), peer.DiskId, IsAbandoned: false)]);
            return true;
        }
        // A complete cluster with other initial nodes has only taken over the address.
        return peer.ClusterId == self.ClusterId || !answer.Claim.IsComplete;
    }

    /// <summary>Takes all answers of a search that <see cref="Observe"/> has found to be in conflict.</summary>
    public Task EndSearchAsync(IEnumerable<PeerAnswer> conflicting)
    {
        string[] nodes = [.. conflicting.Where(answer => !IsKnownAsOlder(answer.Greeting))
            .DistinctBy(answer => answer.Greeting.DiskId)
            .Select(answer => $"{answer.Greeting.Name} at {answer.Address}").Order(StringComparer.Ordinal)];
        var second = nodes.Length == 0 ? null : ClusterConflict.WithSecond(string.Join(", ", nodes));
        if (second != _second)
        {
            _second = second;
            Changed?.Invoke();
        }
        return SaveAsync();
    }

    /// <inheritdoc cref="OlderNodeFile.SaveAsync"/>
    public Task SaveAsync() => _older.SaveAsync();

    /// <summary>Resumes serving. The other members learn of the decision when they next ask this node.</summary>
    public Task KeepAsync()
    {
        Merge([.. _older.Nodes.Select(node => node with { IsAbandoned = true })]);
        return SaveAsync();
    }

    public async Task CheckAsync(PeerGreeting peer, PeerAddress? address, CancellationToken cancel)
    {
        await _mayConnect.Task.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_mayConnect.Task.IsCompleted)
            throw new PeerProtocolException("this node has not yet ruled out that its cluster already exists");
        var members = _members;
        if (!members.Cluster.Exists || members.DiskIds.Contains(peer.DiskId))
            return;
        // Two clusters have the same replica ids, so neither Raft would notice the messages of the other.
        if (IsKnownAsOlder(peer)
            || (!members.Cluster.IsComplete && address is not null && await IsInConflictAsync(address, cancel)))
            throw new PeerProtocolException("it belongs to another cluster with the same initial nodes");
    }

    private static string KeyOf(HostPort address) => address.ToString().ToLowerInvariant();

    /// <summary>Clocks may be wrong, so a cluster that all the same initial nodes have joined also counts as older.
    /// </summary>
    private bool IsOlder(PeerAnswer answer, ClusterClaim own) => answer.Claim.BootstrappedMs <= own.BootstrappedMs
        || (answer.Claim.IsComplete && answer.Greeting.ClusterId == self.ClusterId);

    private bool IsKnownAsOlder(PeerGreeting peer) => _older.Nodes.Any(node => node.DiskId == peer.DiskId);

    private async Task<bool> IsInConflictAsync(PeerAddress address, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(s_askTimeout);
        var at = new HostPort(address.Host, address.Port);
        var answer = await transport.AskAsync(at, limit.Token);
        if (answer is not null)
            return Observe(answer);
        // A peer that is merely slow is asked again when it next connects.
        if (limit.IsCancellationRequested)
            throw new PeerProtocolException($"it did not answer at {at} which cluster it belongs to");
        return false;
    }

    private void Merge(IEnumerable<OlderNode> nodes)
    {
        _older.Merge(nodes);
        Update();
    }

    /// <summary>A node that has joined at an older node's address shows that its operator has given up the older data.
    /// </summary>
    private void Update()
    {
        lock (_gate)
        {
            var members = _members;
            var nodes = string.Join(", ", _older.Nodes
                .Where(node => !node.IsAbandoned && !members.Addresses.Contains(node.Address))
                .Select(node => $"{node.Name} at {node.Address}"));
            var suspension = nodes.Length == 0 || members.Cluster.IsComplete ? null : ClusterConflict.WithOlder(nodes);
            if (suspension == _suspension)
                return;
            _suspension = suspension;
        }
        Changed?.Invoke();
    }

    private sealed record Membership(ClusterClaim Cluster, HashSet<string> DiskIds, HashSet<string> Addresses);
}
