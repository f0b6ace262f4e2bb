using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text.Json;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;

namespace ShardStore.Node.Control.Consensus;

/// <summary>The cluster's own state in an order that DotNext's Raft decides on. At most five nodes vote; the others,
/// and whoever was away for long, are told by them. What is decided goes through group 0 of each node, see <see
/// cref="DecidedCommands"/>. First loop.</summary>
public sealed class DotNextConsensus : IMetaConsensus, IOrderedState
{
    private const int TicketBytes = sizeof(ulong);
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    private readonly ReplicaHost _host;
    private readonly ReplicaGroup _group;
    private readonly MetaStateMachine _machine;
    private readonly DecidedCommands _commands;
    private readonly StateReplacement _replacement;
    private readonly DecisionFollower _follower;
    private readonly DecisionFeed _feed;
    private readonly OrderSettings _settings;
    private readonly OrderGroup _order;
    private readonly Dictionary<ulong, MetaProposal> _proposals = [];
    private readonly ulong _recovered;
    private ulong _wanted;
    private volatile bool _isDamaged;
    private MetaGroup _meta = null!;
    private ulong _lastTicket = BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(8));

    private DotNextConsensus(ReplicaHost host, ReplicaGroup group, OrderedMachine machine, OrderSettings settings)
    {
        (_host, _group, _machine, _settings) = (host, group, machine.Inner, settings);
        _recovered = group.Raft.LastIndex.Value;
        _commands = new DecidedCommands(group, machine, new MetaLogReader(host.Log, group).ReadPending());
        // Without a position, a copy could be older than the metadata that this node has already acted on.
        if (group.Machine.Store.OpenFailure is { } corruption && _commands.NewestLogged == 0)
            throw corruption;
        _replacement = new StateReplacement(host, group, _commands);
        _order = new OrderGroup(host.Options.Node, settings, host.Space, this)
        {
            RecoveredPosition = _commands.NewestLogged,
        };
        _follower = new DecisionFollower(host, _commands, _replacement, settings.Streams)
        {
            IsNeeded = () => _isDamaged || DirectLeader == 0 || Volatile.Read(ref _wanted) > _commands.Position,
            IsDamaged = () => _isDamaged,
            Others = settings.Others,
        };
        _feed = new DecisionFeed(host, group, _commands, () => DirectLeader);
        _isDamaged = group.IsBroken;
        host.Ticked += Tick;
        host.Damage.Found += (damaged, _) => _isDamaged |= damaged == group;
        host.Damage.Repaired += (repaired, _, _) => _isDamaged &= repaired != group;
    }

    /// <summary>With what this node has on disk; it takes part from <see cref="Start"/> on.</summary>
    public static MetaGroup Open(ReplicaHost host, OrderSettings settings, QuestionExchange questions)
    {
        OrderedMachine? ordered = null;
        var alone = new Configuration { Voters = [BootstrapLayout.MetaReplica(host.Options.Node)] };
        var (group, machine) = new ReplicaFactory(host).OpenMeta(
            alone, settings.FoundingNodes, inner => ordered = new OrderedMachine(inner));
        var consensus = new DotNextConsensus(host, group, ordered!, settings);
        var meta = consensus._meta = new MetaGroup(host.Options.Node, consensus, machine, questions);
        consensus._follower.RecentVoters = () => meta.ReadLinks().Voters;
        return meta;
    }

    public bool IsLeader => _order.IsLeading;

    public int LeaderNode => DirectLeader is not 0 and var leader ? leader : _follower.Leader;

    public ulong Applied => _commands.Position;

    public bool HasRecovered =>
        _group.Raft.AppliedIndex.Value >= _recovered && _group.Machine.Store.OpenFailure is null;

    public bool IsCurrent => HasRecovered && !_group.IsBroken;

    /// <summary>Only voters know who votes. A node that has lost its vote still has the configuration from before, and
    /// can tell only by the fact that there is a leader that does not contact it.</summary>
    public MetaMembers Members => new(
        _order.IsVoter && (DirectLeader != 0 || _follower.Leader == 0) ? _order.Voters : [], _settings.Others(),
        _order.IsChanging);

    public int VotersMax =>
        _machine.State.HasAllInitialNodes ? BootstrapLayout.MetaVotersMax : OrderGroup.InitialVotersMax;

    ulong IOrderedState.Position => _commands.Position;

    /// <summary>The leader that replicates to this node, or 0.</summary>
    private int DirectLeader => _order.IsVoter ? _order.Leader : 0;

    public void Start()
    {
        _settings.Streams.Serve(Network.Transport.PeerService.Decisions, stream => _ = _feed.ServeAsync(stream));
        _order.Start(_follower.RunAsync);
    }

    public ValueTask DisposeAsync() => _order.DisposeAsync();

    public void Propose(MetaCommand command, Action<MetaResult> done)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(
            new MetaEnvelope(_host.Clock.WallMs, command), MetaJson.Default.MetaEnvelope);
        var entry = new byte[TicketBytes + json.Length];
        var ticket = ++_lastTicket;
        BinaryPrimitives.WriteUInt64LittleEndian(entry, ticket);
        json.CopyTo(entry.AsSpan(TicketBytes));
        _proposals[ticket] = new MetaProposal(done);
        _ = ProposeAsync(ticket, entry);
    }

    public void ApplyRecovered()
    {
        while (_group.ProcessReady())
        {
        }
    }

    public IEnumerable<ReadOnlyMemory<byte>> ReadPending() =>
        new MetaLogReader(_host.Log, _group).ReadPending().Select(OrderedMachine.CommandOf);

    public int FindFurthest(IReadOnlySet<int> nodes) => nodes
        .Where(node => _host.Transport.Link(node) is { Connected: true } && !_order.HasFailedLately(node))
        .Order().FirstOrDefault();

    public void Change(MetaMemberChange change)
    {
        if (change.Remove != 0 && _order.Voters.Contains(change.Remove))
            _order.Remove(change.Remove);
        else if (change.AddListener != 0 && _order.Voters.Contains(change.AddListener))
            _order.Remove(change.AddListener);
        else if (change.AddVoter != 0)
            _order.Add(change.AddVoter);
    }

    /// <summary>A node must also forget the commands that it has in memory, or it would send them to a new node.
    /// </summary>
    public void Purge(ulong position, Action<bool> done)
    {
        _commands.ForgetThrough(position);
        if (_order.Log is not { } log)
        {
            done(false);
            return;
        }
        if (Members.Voters.Count > 0 && !log.RequireSnapshot((long)position))
        {
            // The snapshot needs further entries, and this command changes no record.
            _meta.Propose(new ReportLeaders([]), _ => done(false));
            return;
        }
        var isErased = false;
        _host.Background.RunTask(
            async () => isErased = await log.PurgeAsync((long)position, _host.Background.Stopping),
            failure =>
            {
                _host.NoteBackground(_group, "purging the metadata log", failure);
                done(isErased);
            });
    }

    /// <summary>DotNext names no successor: this node lets the others elect one.</summary>
    public void HandOver(int node) => _order.StepAside();

    private void Tick(long nowMicros)
    {
        _commands.GoOn();
        _replacement.Tick();
        WatchSilentNodes();
        WatchFiles();
        // As for shards: whoever can write should lead.
        if (_host.Space.IsLow && IsLeader && _order.Voters.Any(CanTakeOver))
            _order.StepAside();
    }

    /// <summary>A node that only listens would not notice that a machine is gone. With those connections closed, an
    /// election need not wait for their answers, and a node without a vote looks for the next leader.</summary>
    private void WatchSilentNodes()
    {
        if (_follower.OverdueNode is not 0 and var source)
            _host.Transport.Watch(source);
        foreach (var voter in _order.IsLeaderOverdue ? _order.Voters : [])
            _host.Transport.Watch(voter);
    }

    private void WatchFiles()
    {
        if (_machine.State.Cluster is not null && !_host.Space.IsLow)
            _order.EnableMirrors();
        // No leader sends its log to a node without a vote, which does not need one.
        if (_order.Files is { Corruption: { } corruption } files)
            _host.Damage.ReportMetadataLog(corruption, isRepaired: !files.IsRefetching || Members.Voters.Count == 0);
    }

    private bool CanTakeOver(int voter) => voter != _host.Options.Node
        && !_host.Admission.LowNodes.Contains(voter) && _host.Transport.Link(voter) is { Connected: true };

    private async Task ProposeAsync(ulong ticket, byte[] entry)
    {
        var problem = "the outcome is unknown; check the current state before you retry";
        try
        {
            using var limit = new CancellationTokenSource(s_patience);
            await _order.ReplicateAsync(entry, limit.Token);
        }
        catch (Exception refused) when (refused is InvalidOperationException or IOException)
        {
            // Of DotNext: no leader any more, or at its end.
            problem = $"{refused.Message}; check the current state before you retry";
        }
        catch (OperationCanceledException)
        {
            problem = $"the change was not committed within {s_patience.TotalSeconds} s; check the current state "
                + "before you retry";
        }
        // Answered already, if it was applied here.
        _host.Post(() =>
        {
            if (_proposals.Remove(ticket, out var proposal))
                proposal.OnApplied(MetaResult.Undecided(problem));
        });
    }

    Task IOrderedState.ApplyAsync(ulong position, byte[] entry, CancellationToken token) => AskAsync(
        () =>
        {
            if (!_proposals.Remove(BinaryPrimitives.ReadUInt64LittleEndian(entry), out var proposal))
                proposal = new MetaProposal(static _ => { });
            _commands.Take(position, entry[TicketBytes..], proposal);
            return _commands.WhenRoom();
        }, token);

    Task IOrderedState.SettleAsync(CancellationToken token) => AskAsync(_commands.WhenSettled, token);

    void IOrderedState.Request(ulong position) => Volatile.Write(ref _wanted, position);

    Task IOrderedState.WaitForAsync(ulong position, CancellationToken token) =>
        AskAsync(() => _commands.WhenAt(position), token);

    private Task AskAsync(Func<Task> question, CancellationToken token) =>
        _host.AskAsync(question).Unwrap().WaitAsync(token);
}
