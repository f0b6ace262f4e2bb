using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Eviction;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Interfaces.Server.Admission;
using ShardStore.Node.Interfaces.Server.Blocking;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Node.Interfaces.Server.Snapshots;
using ShardStore.Node.Interfaces.Server.Standalone;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>What all connections of a node share.</summary>
public sealed class ServerState
{
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private long _connectionCount;
    private long _rejectedCount;
    private long _nextClientId;
    private volatile bool _isSuspended;

    public ServerState(RespServerOptions options, IRequestRouter router, IClusterView cluster)
    {
        options.Limits.Validate();
        (Options, Router, Cluster) = (options, router, cluster);
        Users = options.Users ?? UserDirectory.Alone(AllCommands.Table, options.Password);
        Live = options.Live;
        Config = new ConfigValues(options, Live, Users.Log, this);
        Channels = Live.Events.Channels;
        Blocked = new BlockedClients(cluster);
        (Awaited, Questions) = (new AwaitedKeys(cluster, options.Gateway?.Messenger), new StandaloneQuestions(this));
        Live.Events.Watcher = KeyChanges = new KeyChanges(cluster, Blocked, options.KeyUses);
        (Live.Events.Relay, Live.Events.Usage) = (options.Relay, options.KeyUses);
        Entries = new EntryMeter(NowMicros);
        (Monitors, Moves, KeyTraffic) = (new Monitors(this), new MoveNotices(this), new KeyTraffic(Clock));
        options.ClusterParameters?.ApplyTo(Config);
        if (options.Gateway is { } gateway)
            (gateway.Hooks, Interests) = (new ForwardingHooks(this), new PeerInterests(this, gateway.Messenger));
        (Memory, Pause) = (new ClientMemory(options.Limits), new ClientPause(options.Timers));
        (Saves, ClusterPause) = (new RdbSaves(this), new ClusterPause(this));
        Admission = new NodeAdmission(options, cluster);
        Users.Accounts.Changed += () =>
        {
            foreach (var connection in Connections.Open)
                connection.Session.FollowUser();
        };
        Users.Outdated += () =>
        {
            foreach (var connection in Connections.Open)
                connection.Session.LogOut();
        };
    }

    public RespServerOptions Options { get; }
    public IRequestRouter Router { get; }
    public IClusterView Cluster { get; }
    public UserDirectory Users { get; }

    public ServiceGate Gate { get; init; } = new();
    public ScriptDirectory Scripts => Options.Scripts;
    public CommandCalls Calls { get; } = new();
    public ErrorCounts Errors { get; } = new();
    public ClientTraffic Traffic { get; } = new();
    public KeyTraffic KeyTraffic { get; }
    internal EntryMeter Entries { get; }
    internal SubnetMeters Subnets { get; } = new();
    public SlowLog SlowLog { get; } = new();
    public LatencyEvents Latency { get; } = new();
    public LiveSettings Live { get; }
    public ConfigValues Config { get; }
    public ChannelBoard Channels { get; }
    public ClientMemory Memory { get; }
    internal NodeAdmission Admission { get; }
    internal BlockedClients Blocked { get; }
    internal AwaitedKeys Awaited { get; }
    internal StandaloneQuestions Questions { get; }
    internal KeyChanges KeyChanges { get; }
    internal MoveNotices Moves { get; }
    internal Monitors Monitors { get; }
    internal ClientPause Pause { get; }
    internal ClusterPause ClusterPause { get; }
    internal RdbSaves Saves { get; }
    internal PeerInterests? Interests { get; }
    internal Strangers Strangers { get; } = new();
    internal ConnectionRegistry Connections { get; } = new();

    /// <summary>The port clients reach this node at.</summary>
    public int Port { get; internal set; }

    /// <summary>40 hexadecimal digits, new with each start.</summary>
    public string RunId { get; } =
        Convert.ToHexStringLower(System.Security.Cryptography.RandomNumberGenerator.GetBytes(20));

    public IClock Clock => Options.Clock;
    public long NowMicros => Clock.MonotonicMicros;
    public long NowMs => NowMicros / 1000;
    public TimeSpan Uptime => Stopwatch.GetElapsedTime(_startedAt);
    public long CommandCount => Calls.Total;
    public long ConnectionCount => Interlocked.Read(ref _connectionCount);
    public long RejectedCount => Interlocked.Read(ref _rejectedCount);

    /// <summary>The release of Redis by which clients choose their features.</summary>
    internal Version RedisVersion => Live.RedisVersion ?? ShardCommands.RedisVersion;

    /// <summary>It is empty until the node has joined its cluster.</summary>
    internal string Zone => Cluster.Map.Node(Cluster.SelfNode)?.Zone ?? "";

    /// <summary>Every acknowledged write is on at least this many replicas besides its leader.</summary>
    internal int FollowersInMajority => Cluster.Map.Shards
        .Select(shard => shard.Replicas.Count(replica => replica.IsVoter) / 2).DefaultIfEmpty(0).Min();

    /// <summary>The cluster's data must not be used, because an older cluster may have the real data.</summary>
    public bool IsSuspended => _isSuspended;

    /// <summary>A suspension closes all connections, because clients that wait, subscribe or cache values would not
    /// notice it otherwise.</summary>
    internal void SetSuspended(bool isSuspended)
    {
        var begins = isSuspended && !_isSuspended;
        _isSuspended = isSuspended;
        if (begins)
            CloseConnections();
    }

    internal void CloseConnections()
    {
        foreach (var connection in Connections.Open)
            connection.Session.Kill();
    }

    /// <summary>A restore replaces the shards, which ends only the connections that depend on them.</summary>
    internal void OnGateClosed()
    {
        foreach (var connection in Connections.Open)
        {
            if (!Gate.IsTemporary || connection.Session.DependsOnShards)
                connection.Session.Kill();
        }
    }

    /// <summary>Scans the shards that this node leads.</summary>
    public Task<KeyInventory> InventoryAsync() => Options.Inventory(Cluster.LedShards);

    /// <summary>Takes the error line that a client is answered.</summary>
    internal void CountError(ReadOnlySpan<byte> line)
    {
        Traffic.CountError();
        Errors.Count(line);
    }

    internal void CountRejected() => Interlocked.Increment(ref _rejectedCount);

    /// <summary>Behind a load balancer, an id must not be mistaken for that of another node's client.</summary>
    internal long TakeClientId(bool isStandalone)
    {
        Interlocked.Increment(ref _connectionCount);
        return Interlocked.Increment(ref _nextClientId) + (isStandalone ? Cluster.SelfNode * 100_000_000_000L : 0);
    }

    internal void ResetCounters()
    {
        Interlocked.Exchange(ref _connectionCount, 0);
        Interlocked.Exchange(ref _rejectedCount, 0);
        Calls.Reset();
        Errors.Reset();
        Users.Log.ResetCounts();
        Traffic.Reset();
        KeyTraffic.Reset();
        Live.Events.Reset();
        Live.Memory.CountEvicted(-Live.Memory.EvictedCount);
    }

    /// <summary>So many connections of that address have not logged in that no more are taken.</summary>
    internal bool IsCrowdedBy(EndPoint? remote) => remote is IPEndPoint { Address: var address }
        && Strangers.CountOf(address.ToString()) >= Options.Limits.StrangersMax;

    /// <summary>Lets clients follow changes of the shard map. Called regularly on the first loop.</summary>
    internal void Tick()
    {
        Moves.Look();
        KeyChanges.FollowLeaders();
        Interests?.Tick();
        Awaited.Tick(NowMs);
        Blocked.EndOverdueBarriers(NowMs);
    }

    /// <summary>Sends a request to the shard of its keys, outside the order of any connection. Any thread.</summary>
    internal void Route(ClientRequest request, ForwardedClient? forwarding)
    {
        var map = Cluster.Map;
        var mayCross = forwarding is not null;
        if (ShardTarget.Find(map, request.Spec, request.Arguments.List, out var target, mayCross) is { } error)
        {
            request.Fail(error);
            return;
        }
        target.Address(request);
        request.Level = map.Level;
        if (forwarding is null)
            Router.Submit(request);
        else
            forwarding.Post(request);
    }
}

/// <summary>Error replies by their first word, as ERR or MOVED. Any thread.</summary>
public sealed class ErrorCounts
{
    /// <summary>Words come from us, but a bug must not fill the memory.</summary>
    private const int WordsMax = 128;
    private const int WordBytesMax = 32;

    private readonly ConcurrentDictionary<string, long> _counts = new(StringComparer.Ordinal);
    private long _quotaCount;

    /// <summary>The errors of tenants whose storage quota is full. They also count under their first word.</summary>
    public long QuotaCount => Interlocked.Read(ref _quotaCount);

    /// <summary>Takes the error line with its leading '-'.</summary>
    internal void Count(ReadOnlySpan<byte> line)
    {
        var end = line.IndexOfAny(" \r"u8);
        if (end is < 2 or > WordBytesMax)
            return;
        if (StorageQuotas.IsRefusal(line))
            Interlocked.Increment(ref _quotaCount);
        var word = Encoding.ASCII.GetString(line[1..end]);
        if (_counts.Count < WordsMax || _counts.ContainsKey(word))
            _counts.AddOrUpdate(word, 1, static (_, count) => count + 1);
    }

    internal void Reset()
    {
        _counts.Clear();
        Interlocked.Exchange(ref _quotaCount, 0);
    }

    internal IEnumerable<string> Lines() => _counts.OrderBy(pair => pair.Key, StringComparer.Ordinal)
        .Select(pair => string.Create(CultureInfo.InvariantCulture, $"errorstat_{pair.Key}:count={pair.Value}"));
}
