using System.Net;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Interfaces.Server.Blocking;
using ShardStore.Node.Interfaces.Server.Standalone;
using ShardStore.Node.Interfaces.Server.Tracking;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>What a connection remembers between commands. Touched by its reading loop only, but for the few fields
/// that CLIENT LIST and pushes read from elsewhere.</summary>
public sealed class ConnectionSession
{
    // Standings: whether it counts among the strangers of its address.
    private const int Known = 0;
    private const int Stranger = 1;
    private const int Gone = 2;

    /// <summary>The answer while <see cref="Users.UserDirectory.IsCurrent"/> is false.</summary>
    internal const string UsersUnknown =
        "CLUSTERDOWN This node has just started and has not yet received the current users from the cluster. "
        + OutageAdvice.Text;

    private readonly RespConnection? _connection;
    private volatile Account? _account;
    private int _standing = Known;
    private volatile bool _isHeld;
    private ShardMap? _map;
    private int _retiredShards;
    private SubnetMeters.Membership _subnet;

    internal ConnectionSession(
        ServerState server, RespConnection? connection, long id, EndPoint? remote, EndPoint? local)
    {
        Server = server;
        _connection = connection;
        (Id, LoopIndex) = (id, connection?.Loop.Index ?? -1);
        StateCharge = new ClientCharge(server.Memory.State, this);
        Submitter = new RequestSubmitter(server.Router, LoopIndex);
        Remote = remote?.ToString() ?? "?:0";
        Local = local?.ToString() ?? "?:0";
        Address = (remote as IPEndPoint)?.Address.ToString() ?? "?";
        Account = server.Users.Accounts.Open;
        LastUsedMicros = CreatedMicros = server.NowMicros;
    }

    public ServerState Server { get; }
    public long Id { get; }
    public string Remote { get; }

    /// <summary><see cref="Remote"/> without its port.</summary>
    public string Address { get; }

    public string Local { get; }
    internal IEventLoop Loop => _connection!.Loop;
    internal int LoopIndex { get; }

    /// <summary>The client came over TLS.</summary>
    public bool IsSecure => _connection?.IsSecure == true;

    /// <summary>The client uses the standalone port, where the cluster looks like a single server.</summary>
    public bool IsStandalone { get; internal set; }

    /// <summary>The client has sent <see cref="Commands.StandaloneCommand"/>.</summary>
    internal bool NeedsAtomicity { get; set; }

    internal bool SplitsTransactions => Server.Live.SplitsTransactions && !NeedsAtomicity;

    internal RemoteSubscribers? RemoteSubscribers => IsStandalone ? Server.Interests!.Subscribers : null;

    /// <summary>Takes the place of the router on the standalone port.</summary>
    internal ForwardedClient? Forwarding { get => Submitter.Forwarding; set => Submitter.Forwarding = value; }

    internal RespConnection? Connection => _connection;

    internal ClientTracking? Tracking { get; private set; }

    public bool IsMonitor
    {
        get;
        set
        {
            if (field != value)
                Server.Monitors.Set(_connection!, field = value);
        }
    }

    /// <summary>The client mainly waits for messages.</summary>
    public bool IsObserver => IsListening || IsMonitor;

    public long CreatedMicros { get; }
    public long LastUsedMicros { get; set; }
    public string LastCommand { get; set; } = "NULL";

    /// <summary>RESP version that replies are written in.</summary>
    public int Protocol { get; set; } = 2;

    public int Database { get; set; }
    public string Name { get; set; } = "";
    public string LibraryName { get; set; } = "";
    public string LibraryVersion { get; set; } = "";

    /// <summary>Who the client is; null before it has logged in.</summary>
    public Account? Account
    {
        get => _account;
        set
        {
            _account = value;
            if (value is null && Interlocked.CompareExchange(ref _standing, Stranger, Known) == Known)
                Server.Strangers.Enter(Address);
            else if (value is not null && Interlocked.CompareExchange(ref _standing, Known, Stranger) == Stranger)
                Server.Strangers.Leave(Address);
        }
    }

    /// <summary>The user that the client's certificate names, until that login has been decided.</summary>
    internal string? CertificateUser { get; set; }

    public bool IsAuthenticated => _account is not null;

    /// <summary>Arguments and unsent replies that the client may have here.</summary>
    public long HeldBytesMax => IsAuthenticated ? Server.Options.Limits.HeldBytesMax
        : Math.Min(Server.Options.Limits.HeldBytesMax, Server.Options.Limits.StrangerHeldBytesMax);

    /// <summary>The last command is carried out beside the loop, and what follows depends on it: nothing is read until
    /// it is answered. The next command ends it.</summary>
    public bool IsHeld => _isHeld || Blocked is not null;

    /// <summary>The last command if it is a blocking one, whether or not it still waits.</summary>
    internal BlockedCall? Blocked { get; set; }

    /// <summary>Null unless other clients may have yet to receive what this one has pushed.</summary>
    internal PushedKeys? Pushed { get; set; }

    /// <summary>Null until the first blocking pop.</summary>
    internal PendingDeliveries? Deliveries { get; private set; }

    /// <summary>READONLY was given.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>ASKING was given; counts for the next command.</summary>
    public bool IsAsking { get; set; }

    /// <summary>CLIENT NO-EVICT: the connection is not closed early when all clients together hold too much memory.
    /// </summary>
    public bool IsNoEvict { get; set; }

    /// <summary>CLIENT NO-TOUCH: the client's reads do not protect keys from eviction.</summary>
    public bool IsNoTouch { get; set; }

    /// <summary>The client understands SMIGRATING and SMIGRATED pushes.</summary>
    public bool WantsMaintenance { get; set; }

    public ReplyMode ReplyMode { get; set; }

    /// <summary>Nothing is read after the command that set it.</summary>
    public volatile bool IsClosing;

    public TransactionState Transaction { get; } = new();

    internal RequestSubmitter Submitter { get; }

    internal ClientCharge StateCharge { get; }

    /// <summary>The memory of everything that the client has asked this node to remember.</summary>
    internal long StateBytes => Transaction.MemoryBytes + (Subscriptions?.MemoryBytes ?? 0)
        + (Tracking?.PrefixBytes ?? 0) + (Blocked?.MemoryBytes ?? 0)
        + (sizeof(char) * (Name.Length + LibraryName.Length + LibraryVersion.Length));

    /// <summary>The memory that the session uses for its own purposes.</summary>
    internal long BufferBytes => Transaction.SpareBytes + (Forwarding?.SpareBytes ?? 0)
        + (Tracking?.PendingBytes ?? 0) + (Pushed?.MemoryBytes ?? 0);

    /// <summary>The map that the current command is routed by.</summary>
    internal ShardMap Map => _map ?? Server.Cluster.Map;

    /// <summary>A session without a connection, for the scripts that another node forwards for a user.</summary>
    internal static ConnectionSession OnBehalfOf(Account account, ServerState server) =>
        new(server, connection: null, id: 0, remote: null, local: null) { Account = account, IsStandalone = true };

    /// <summary>Fixes the map for the next command. True if a split or merge has changed it since the last one: the
    /// command could then overtake earlier ones, which the old shard is still forwarding.</summary>
    internal bool PinMap()
    {
        // A promotion may open the gate before the command reaches it, and the command then needs the new map.
        var isOpen = Server.Gate.Reason is null;
        var map = Server.Cluster.Map;
        _map = isOpen ? map : null;
        var hasChanged = map.Retired.Count != _retiredShards;
        _retiredShards = map.Retired.Count;
        return hasChanged;
    }

    /// <summary>An idle connection must not keep an old map in memory.</summary>
    internal void ReleaseMap() => _map = null;

    /// <summary>Charges <see cref="StateBytes"/>, and what the caller is about to add. If this returns false, the
    /// command must leave the state as it was, and fail with <see cref="ClientMemory.StateRefusal"/>.</summary>
    internal bool TryKeep(long addedBytes = 0) => StateCharge.TrySet(StateBytes + addedBytes);

    /// <summary>Drops the memory that is kept for reuse.</summary>
    internal void Trim()
    {
        Transaction.Trim();
        Forwarding?.Trim();
        Tracking?.Trim();
        if (Pushed?.IsOutdated(Server.NowMicros) == true)
            Pushed = null;
    }

    internal void TrackDeliveries() => Deliveries ??= new PendingDeliveries(Server, LoopIndex);

    /// <summary>Sends a request to the shard of its keys.</summary>
    internal void Submit(ClientRequest request, ShardTarget target)
    {
        if (target.Span.Lowest < target.Span.Highest && !target.MayCross)
            Server.Options.Crossings.Add(target.Span.Lowest, target.Span.Highest);
        target.Address(request);
        Server.Entries.Add(LoopIndex, target.ShardId, IsStandalone);
        if (!IsStandalone)
            Server.Subnets.Add(ref _subnet, Address, LoopIndex, target.ShardId);
        if (Blocked is null)
            Tracking?.Track(request);
        if (request.IsWrite && !Server.Awaited.IsEmpty)
            PushedKeys.Note(this, request);
        Submit(request);
    }

    /// <summary>Sends a request to its shard, behind the connection's earlier ones. A read that overtakes nothing may
    /// be answered at once.</summary>
    public void Submit(ClientRequest request)
    {
        // A node that has just caught up with the users may have logged the client out since it was authorized.
        if (!Server.Users.IsCurrent || _account is null || request.PayloadBytes > ClientRequest.BytesMax)
        {
            request.Fail(request.PayloadBytes > ClientRequest.BytesMax ? request.SizeRefusal
                : Server.Users.StaleError ?? UsersUnknown);
            return;
        }
        // A blocked client can wait only on the leader. A request for a whole shard cannot be redirected.
        var avoidsRedirect = Blocked is null && Forwarding is null;
        request.Options.ReadOnlyConnection = avoidsRedirect && (IsReadOnly || request.Slot < 0);
        request.Options.FollowsMoves = avoidsRedirect && (WantsMaintenance || request.Slot < 0);
        (request.Level, request.Options.IsNoTouch) = (Map.Level, IsNoTouch);
        if (!request.IsWrite && Server.Live.Events.Wants(KeyEventKinds.Missed))
            request.MissedKeys = [];
        Server.KeyTraffic.Prefetch(request.Slot);
        Server.Options.KeyUses?.Prefetch(request);
        Submitter.Submit(request);
    }

    /// <summary>Null until it has listened to something.</summary>
    public Subscriptions? Subscriptions { get; private set; }

    /// <summary>Listens to something now. In RESP2 it takes nothing else then.</summary>
    public bool IsListening => Subscriptions is { Count: > 0 };

    /// <summary>The client expects to hear about changes of keys, or about messages.</summary>
    internal bool DependsOnShards => Blocked is not null || IsListening || Tracking is not null
        || Transaction.HasWatches;

    public Subscriptions Listen()
    {
        if (Subscriptions is null && IsStandalone)
            Server.Interests!.CountSubscriber(1);
        return Subscriptions ??= new Subscriptions(Server.Channels, _connection!);
    }

    internal ClientTracking StartTracking(TrackingMode mode, byte[][] prefixes)
    {
        Server.KeyChanges.Tracking.Set(Tracking ??= new(_connection!, mode), Tracking.Prefixes = prefixes);
        if (prefixes.Length > 0)
            Server.Interests?.Update();
        return Tracking;
    }

    internal void StopTracking()
    {
        if (Tracking is not { } tracking)
            return;
        Tracking = null;
        tracking.Stop();
        Server.KeyChanges.Tracking.Remove(tracking);
        if (tracking.Prefixes.Length > 0)
            Server.Interests?.Update();
    }

    /// <summary>Ends the connection without waiting for replies (CLIENT KILL).</summary>
    public void Kill() => _connection?.Abort();

    /// <summary>The same, but returns false if the connection was already closing.</summary>
    internal bool TryKill() => _connection?.TryDisconnect() == true;

    /// <summary>Whatever it has sent and was not carried out yet is refused. Any thread.</summary>
    internal void LogOut()
    {
        Account = null;
        Kill();
    }

    internal void PauseFor(Shards.Channels.PublishRelay relay) => _connection?.PauseFor(relay);

    internal void CountWork(long bytes) => _connection?.CountWork(bytes);

    internal void Hold() => _isHeld = true;

    internal void EndHold()
    {
        _isHeld = false;
        Blocked = null;
        FollowUser();
    }

    /// <summary>For its connection, once that is over. A login may still be under way.</summary>
    internal void Leave()
    {
        Blocked?.Interrupt(Interruption.Disconnected);
        Deliveries?.OnClosed();
        Transaction.Discard();
        StopTracking();
        IsMonitor = false;
        if (Subscriptions is not null && IsStandalone)
            Server.Interests!.CountSubscriber(-1);
        if (Interlocked.Exchange(ref _standing, Gone) == Stranger)
            Server.Strangers.Leave(Address);
    }

    /// <summary>Closes the connection if its user is gone or may no longer use one of its subscriptions. A held
    /// connection of a user who is gone closes itself after its reply. Any thread.</summary>
    internal void FollowUser()
    {
        if (_account is not { } account)
            return;
        if ((!account.IsOn && !_isHeld) || Subscriptions?.AreAllowedBy(account.Rights) == false
            || (Tracking?.Mode == TrackingMode.Broadcast && !account.Rights.MayTrackPrefixes)
            || (IsMonitor && !Monitors.IsAllowedBy(account.Rights)))
            Kill();
    }

    /// <summary>Back to what a new connection is (RESET).</summary>
    public void Reset()
    {
        (Protocol, Database) = (2, 0);
        Name = "";
        Account = Server.Users.Accounts.Open;
        IsReadOnly = IsAsking = IsNoEvict = IsNoTouch = WantsMaintenance = IsMonitor = false;
        StopTracking();
        ReplyMode = ReplyMode.On;
        Transaction.Discard();
        Subscriptions?.Clear();
    }
}

/// <summary>CLIENT REPLY: whether a client wants to hear from us.</summary>
public enum ReplyMode
{
    On,
    Off,
    /// <summary>The next command goes unanswered.</summary>
    SkipNext,
}
