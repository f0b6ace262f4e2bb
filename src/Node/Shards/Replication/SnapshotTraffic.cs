using System.Buffers;
using ShardStore.Balancer;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Replication;

/// <summary>All checkpoints under way from and to this node. Owned by the loop; reading, compressing, writing and
/// opening happen in the background.</summary>
public sealed class SnapshotTraffic(ReplicaHost host)
{
    private readonly Dictionary<SnapshotKey, SnapshotSender> _sending = [];
    private readonly Dictionary<SnapshotKey, DelegatedCopy> _delegated = [];
    private readonly Dictionary<ulong, SnapshotReceiver> _receiving = [];
    private readonly SortedDictionary<ReplicaId, SentCopy> _copies = [];
    private readonly SendBudget _budget = new();
    private ulong _nextTransfer;
    private long _sentBefore;

    /// <summary>Followers of which it is remembered what they were sent.</summary>
    private const int CopiesMax = 1000;

    /// <summary>Those of the policy in force: what one copy may send a second, and how many of them a node should have
    /// under way.</summary>
    public MoveLimits Limits { get; set; } = new();

    public IEnumerable<SnapshotSender> Sending => _sending.Values;

    /// <summary>How far apart two nodes are. While it is the same for all, leaders send every checkpoint.</summary>
    public Func<int, int, int> Separation { get; set; } = static (_, _) => 0;

    /// <summary>How far a checkpoint for one of the group's followers has come, whichever replica sends it.</summary>
    public CopyReport ProgressOf(ReplicaGroup group) =>
        _sending.Values.FirstOrDefault(sender => sender.Group == group)?.Report(CopyState.Running)
        ?? _delegated.Values.FirstOrDefault(copy => copy.Group == group)?.Latest ?? default;

    /// <summary>The same for one follower, or null if no checkpoint is on its way to it.</summary>
    public CopyReport? ProgressOf(ReplicaGroup group, ReplicaId follower)
    {
        foreach (var sender in _sending.Values)
        {
            if (sender.Group == group && sender.Key.To == follower)
                return sender.Report(CopyState.Running);
        }
        foreach (var copy in _delegated.Values)
        {
            if (copy.Group == group && copy.Key.To == follower)
                return copy.Latest with { Index = copy.Index };
        }
        return null;
    }

    /// <summary>Bytes (as sent) since start.</summary>
    public long SentBytes { get; private set; }

    /// <summary>Bytes (as received) since start.</summary>
    public long ReceivedBytes { get; private set; }

    /// <summary>This loop's part of what the node may send: 0 to 1.</summary>
    public double Share { get; set; } = 1;

    public TransferPace Pace { get; } = new();

    public Func<ReplicaId, CopyPurpose> PurposeOf { get; set; } = static _ => default;

    internal CopyDirectories Directories { get; } = new(host);

    internal CopyRoom Room { get; } = new(host);

    /// <summary>Each second: how clients are answered by the nodes of the cluster.</summary>
    public void Observe(IReadOnlyCollection<NodeLatency> nodes)
    {
        var sent = SentBytes - _sentBefore;
        _sentBefore = SentBytes;
        if (!Destinations.Any())
            Pace.Learn(nodes);
        else
            Pace.Adapt([.. nodes.Where(node => TakesPart(node.Node))], sent);
    }

    /// <summary>The nodes to which this loop sends a checkpoint or the log that follows one.</summary>
    private IEnumerable<int> Destinations =>
        _sending.Keys.Select(key => ReplicaHost.NodeOf(key.To)).Concat(host.Lagging.Destinations);

    private bool TakesPart(int node) => node == host.Options.Node || Destinations.Contains(node);

    /// <summary>What a follower was sent by this node, or on its order, since it leads its group.</summary>
    public SentCopy CopyTo(ReplicaId follower) => _copies.GetValueOrDefault(follower);

    /// <summary>Starts streaming the newest checkpoint to a follower. Without one, asks for one and tries again.
    /// </summary>
    public void StartSending(ReplicaGroup group, ReplicaId follower)
    {
        // One that was asked for does the same, but the core knows nothing of it.
        if (SenderTo(group, follower) is { } repair)
            Finish(repair, installed: false);
        foreach (var earlier in _delegated.Keys.Where(key => key.To == follower && key.Group == group.Id).ToArray())
            _delegated.Remove(earlier);
        if (DelegatedCopy.SourceFor(host, group, follower) is { } source)
        {
            var key = NewKey(group, follower);
            (_delegated[key] = new DelegatedCopy(host, group, key, source)).Order();
        }
        else
        {
            StartOwn(group, follower);
        }
    }

    /// <summary>A replica asks for a copy of the store in the place of its own, which is damaged; it needs one at
    /// <paramref name="atLeast"/> or later. Null, or why it gets none.</summary>
    public string? TryStartRepair(ReplicaGroup group, ReplicaId replica, LogIndex atLeast)
    {
        if (!host.Damage.IsSound(group))
            return $"this node's replica of group {group.Id} is also corrupt";
        if (!SnapshotSender.MayRepair(group, replica))
            return $"replica {replica} is not a member of group {group.Id}, or another node leads it";
        // The replica may have asked for entries that were never committed, and that no checkpoint will reach soon.
        if (SenderTo(group, replica) is { } sender)
            sender.AtLeast = sender.IsRepair ? atLeast : sender.AtLeast;
        else
            Start(group, replica, atLeast, isRepair: true);
        return null;
    }

    /// <summary>True while a checkpoint is on its way from a node that was heard since.</summary>
    public bool IsComing(ReplicaGroup group, int fromNode, long sinceMicros) =>
        _receiving.TryGetValue(group.Id, out var receiver) && receiver.FromNode == fromNode
        && receiver.HeardMicros >= sinceMicros;

    /// <summary>Index of the checkpoint that is on its way to this replica, or null.</summary>
    public LogIndex? IndexComingTo(ReplicaGroup group) => _receiving.GetValueOrDefault(group.Id)?.Index;

    private SnapshotSender? SenderTo(ReplicaGroup group, ReplicaId follower) =>
        _sending.Values.FirstOrDefault(sender => sender.Group == group && sender.Key.To == follower);

    // Compaction can cause a checkpoint before the first entry, and a new replica would never install that one.
    private void StartOwn(ReplicaGroup group, ReplicaId follower) =>
        Start(group, follower, new LogIndex(1), isRepair: false);

    private void Start(ReplicaGroup group, ReplicaId follower, LogIndex atLeast, bool isRepair)
    {
        var key = NewKey(group, follower);
        _sending[key] = new SnapshotSender(host, group, key) { AtLeast = atLeast, IsRepair = isRepair };
    }

    private SnapshotKey NewKey(ReplicaGroup group, ReplicaId follower) =>
        new(group.Id, follower, (host.NextSeed() & 0xFFFF_FFFF_0000_0000UL) | ++_nextTransfer);

    /// <summary>A message of the snapshot channel; disposes it, or has the receiver of its chunk do so.</summary>
    public void OnBulk(int fromNode, PooledBytes message)
    {
        var isRead = SnapshotMessages.TryReadHead(message.Memory, out var type, out var key, out var body);
        if (isRead && type == SnapshotMessageType.Chunk && _receiving.TryGetValue(key.Group, out var receiver)
            && receiver.Key == key)
        {
            ReceivedBytes += message.Memory.Length;
            receiver.OnChunk(new ArrivedChunk((int)SnapshotMessages.ReadNumber(body), body[8..], message));
            return;
        }
        if (isRead)
            OnMessage(fromNode, type, key, body);
        message.Dispose();
    }

    private void OnMessage(int fromNode, SnapshotMessageType type, SnapshotKey key, ReadOnlyMemory<byte> body)
    {
        switch (type)
        {
            case SnapshotMessageType.Offer:
                OnOffer(fromNode, key, body);
                break;
            case SnapshotMessageType.Progress when body.Length >= 2 * 8 && _sending.TryGetValue(key, out var sender):
                sender.OnProgress((int)SnapshotMessages.ReadNumber(body), (long)SnapshotMessages.ReadNumber(body[8..]));
                break;
            case SnapshotMessageType.Done when _sending.TryGetValue(key, out var sender):
                sender.OnDone((SnapshotOutcome)SnapshotMessages.ReadNumber(body));
                break;
            case SnapshotMessageType.Order when SnapshotMessages.ReadOrder(body) is { } order:
                OnOrder(fromNode, key, order);
                break;
            case SnapshotMessageType.Report
                when _delegated.TryGetValue(key, out var copy) && SnapshotMessages.ReadReport(body) is { } report:
                NoteCopy(key.To, report.TotalBytes, Math.Max(0, report.WireBytes - copy.Latest.WireBytes));
                copy.OnReport(report);
                Supervise(copy);
                break;
        }
    }

    private void OnOrder(int leader, SnapshotKey key, CopyOrder order)
    {
        if (order.IsFirst && host.Group(key.Group) is { } group && group.Identity.Replica == order.Source)
            _sending.TryAdd(key, new SnapshotSender(host, group, key) { AtLeast = order.AtLeast, OrderedBy = leader });
        var sender = _sending.GetValueOrDefault(key);
        sender?.OrderedMicros = host.NowMicros;
        SendReport(leader, key, sender?.Report(CopyState.Running) ?? new CopyReport { State = CopyState.Failed });
    }

    private void SendReport(int leader, SnapshotKey key, CopyReport report) =>
        host.Transport.SendBulk(leader, SnapshotMessages.Channel, SnapshotMessages.Report(key, report));

    private void Supervise(DelegatedCopy copy)
    {
        var (group, follower, isInstalled) = (copy.Group, copy.Key.To, copy.Latest.State == CopyState.Installed);
        if (copy.IsWanted && !isInstalled && !copy.HasFailed)
        {
            copy.Order();
            return;
        }
        _delegated.Remove(copy.Key);
        // The follower may have acknowledged the checkpoint itself, although the last report was lost.
        if (!(copy.IsWanted && group.Raft.TryGetProgress(follower, out var peer)
            && peer.State == ProgressState.Snapshot))
            return;
        if (isInstalled)
            ReportToRaft(group, follower, copy.Index, installed: true);
        else
            StartOwn(group, follower);
    }

    public void Tick(long nowMicros)
    {
        Directories.Tick();
        Room.Tick();
        foreach (var copy in _delegated.Values.ToArray())
            Supervise(copy);
        foreach (var sender in _sending.Values.ToArray())
        {
            if (sender.IsOver(nowMicros))
                Finish(sender, installed: false);
            else
                sender.Tick();
        }
        foreach (var receiver in _receiving.Values.ToArray())
        {
            if (receiver.IsOver(nowMicros))
                Forget(receiver);
            else
                receiver.Tick();
        }
    }

    /// <summary>False while this loop has sent as much as it may.</summary>
    public bool MaySend(double bytesPerCopySecond) =>
        _budget.IsLeft(host.NowMicros, Share * Limits.ReplicaMovesPerNodeMax * bytesPerCopySecond);

    public void Sent(ReplicaId follower, int bytes)
    {
        _budget.Spend(bytes);
        SentBytes += bytes;
        NoteCopy(follower, CopyTo(follower).Bytes, bytes);
    }

    public void Finish(SnapshotSender sender, bool installed)
    {
        _sending.Remove(sender.Key);
        if (sender.OrderedBy is { } leader)
            SendReport(leader, sender.Key, sender.Report(installed ? CopyState.Installed : CopyState.Failed));
        sender.Close();
        if (sender is { Group.Stopped: false, IsRepair: false, OrderedBy: null })
            ReportToRaft(sender.Group, sender.Key.To, sender.Index, installed);
    }

    private void ReportToRaft(ReplicaGroup group, ReplicaId follower, LogIndex index, bool installed)
    {
        group.Raft.ReportSnapshot(follower, index, installed);
        host.MarkDirty(group);
    }

    internal void NoteCopy(ReplicaId follower, long bytes, long addedWireBytes)
    {
        _copies[follower] = new SentCopy(bytes, CopyTo(follower).WireBytes + addedWireBytes);
        if (_copies.Count > CopiesMax)
            _copies.Remove(_copies.Keys.First());
    }

    /// <summary>Ends a transfer to this node, finished or not.</summary>
    public void Forget(SnapshotReceiver receiver)
    {
        if (_receiving.TryGetValue(receiver.Key.Group, out var running) && running == receiver)
            _receiving.Remove(receiver.Key.Group);
        receiver.Close();
    }

    private void OnOffer(int fromNode, SnapshotKey key, ReadOnlyMemory<byte> body)
    {
        var group = host.Group(key.Group);
        if (group is null || group.Identity.Replica != key.To
            || !SnapshotMessages.TryReadOffer(key, body, out var offer))
            return;
        if (_receiving.TryGetValue(key.Group, out var running))
        {
            if (running.Key == key)
            {
                running.OnOfferedAgain();
                return;
            }
            Forget(running);
        }
        // The answer to a complete transfer may have been lost with its connection.
        if (group.Raft.AppliedIndex.Value >= offer!.State.AppliedIndex && host.Damage.IsSound(group))
            SendDone(fromNode, key, SnapshotOutcome.Installed);
        else if (Room.TryReserve(group, offer) is { } claim)
            _receiving[key.Group] = new SnapshotReceiver(host, group, fromNode, offer, claim);
        else
            SendDone(fromNode, key, SnapshotOutcome.Failed);
    }

    private void SendDone(int node, SnapshotKey key, SnapshotOutcome outcome) =>
        host.Transport.SendBulk(node, SnapshotMessages.Channel, SnapshotMessages.Done(key, outcome));
}

/// <summary>Size of a copy, and what went over the wire for it: less where it was compressed, more where it was sent
/// again.</summary>
public readonly record struct SentCopy(long Bytes, long WireBytes);

/// <summary>A copy of bytes in an array that is used again once it is disposed. One that is forgotten is collected as
/// any other.</summary>
public sealed class PooledBytes : IDisposable
{
    private byte[]? _array;

    public PooledBytes(ReadOnlySpan<byte> bytes)
    {
        _array = ArrayPool<byte>.Shared.Rent(bytes.Length);
        bytes.CopyTo(_array);
        Memory = _array.AsMemory(0, bytes.Length);
    }

    public ReadOnlyMemory<byte> Memory { get; private set; }

    public void Dispose()
    {
        if (_array is null)
            return;
        Memory = default;
        ArrayPool<byte>.Shared.Return(_array);
        _array = null;
    }
}
