using System.Net;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.MemoryStore;
using ShardStore.Node;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Hosting;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using ShardStore.Simulation.World;
using ShardStore.Storage;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;
using ShardStore.Storage.Log;

namespace ShardStore.Simulation.Nodes;

/// <summary>A machine with a disk and clocks, on which the node's process lives, dies and starts again. The process
/// is the real one but for its threads, sockets and files.</summary>
public sealed class SimulatedNode
{
    private const int LoopsMax = 4;
    private readonly SimulatedWorld _world;
    private readonly SimulatedNetwork _network;
    private readonly ClusterShape _shape;
    private SimulatedCommitter? _committer;
    private DurableContent? _durable;
    private SimulatedLoop[] _loops = [];
    private int _life;
    private int _moves;

    public SimulatedNode(SimulatedWorld world, SimulatedNetwork network, ClusterShape shape, int number)
    {
        _world = world;
        _network = network;
        _shape = shape;
        (Number, Name) = (number, $"n{number}");
        network.Broken += (node, other) => (node == number ? Inbox : null)?.OnPeerDown(other);
        IsAbsent = number > shape.InitialNodes;
        Disk = new SimulatedDisk(world.Random);
        // Two clocks differ by up to 9 %: what the lease allows for is 10.
        var share = world.Chance(0.4) ? world.Random.Next(2) : world.Random.NextDouble();
        var rate = 0.956 + (share * 0.086);
        Clock = new SimulatedClock(world, rate, world.Between(1_000_000, 1_000_000_000));
    }

    public SimulatedWorld World => _world;
    public int Number { get; }
    public string Name { get; set; }
    public SimulatedDisk Disk { get; }
    /// <summary>The machine's.</summary>
    public SimulatedClock Clock { get; }

    /// <summary>The process's.</summary>
    public ClusterClock? Time { get; private set; }

    /// <summary>The process; null while it is down.</summary>
    public NodeCore? Core { get; private set; }

    public ServerState? Server { get; private set; }

    internal IReadOnlyList<SimulatedLoop> Loops => _loops;

    internal List<SimulatedSocket> Sockets { get; } = [];

    /// <summary>The process has learned enough about its cluster to execute every command on both ports.</summary>
    public bool IsServing => Server is
    { Users.IsCurrent: true, Cluster.Map: { Level: >= Engine.CommandLevel.Release12, Shards.IsEmpty: false } };

    public AppendLog? Log { get; private set; }

    public FragileStores? Stores { get; private set; }

    public IPeerReceiver? Inbox => Server is null ? null : Routes;

    public IPeerTransport? Transport => Peers?.Transport;

    internal SimulatedPeers? Peers { get; private set; }

    /// <summary>Each of them adds the seams of a job to a process that starts.</summary>
    public List<Func<NodeFounding, NodeFounding>> Equipment { get; } = [];

    /// <summary>Changes the settings of a process that starts.</summary>
    public Func<ReplicaHostOptions, ReplicaHostOptions> Configure { get; set; } = options => options;

    public IDiskSpace Space { get; set; } = AmpleSpace.Instance;

    /// <summary>Works on the log and the stores before the process uses them.</summary>
    public Action<AppendLog, IStoreEngine>? BeforeStart { get; set; }

    /// <inheritdoc cref="FragileStores.OnContent"/>
    public Action<ulong>? OnContent { get; set; }

    public bool IsAlive => Core is not null;

    /// <summary>The machine has not joined yet, or is lost for good: nothing starts its process.</summary>
    public bool IsAbsent { get; set; }

    /// <summary>Extra time a sync takes now. Unit: microseconds.</summary>
    public long SlowDiskMicros { get; set; }

    /// <summary>How long it takes to open the next store after a start. If null, all are opened at once.</summary>
    public Func<long>? OpenMicros { get; set; }

    /// <summary>No sync of the log returns while this is set.</summary>
    public bool IsDiskHung { get; set; }

    public long SyncingSinceMicros => _committer?.SinceMicros ?? 0;

    internal PeerRouter? Routes => Peers?.Routes;

    /// <summary>The inbox of another node, if its process runs.</summary>
    public Func<int, IPeerReceiver?> InboxOf { get; set; } = _ => null;

    public Action<SimulatedNode> Started { get; set; } = _ => { };

    /// <summary>After each turn of one of its hosts.</summary>
    public Action<SimulatedNode, ReplicaHost> Turned { get; set; } = (_, _) => { };

    /// <summary>Its replica of a group, if its process runs and has one.</summary>
    public ReplicaGroup? Group(ulong id) => Core?.Hosts.Of(id).Group(id);

    /// <summary>Its replica of the shard that has a key according to its own map.</summary>
    public ReplicaGroup? GroupOf(string key) => ShardOf(key) is { } shard ? Group((ulong)shard) : null;

    public int? ShardOf(string key) => Core?.Routing.Map.ShardOfSlot(HashSlot.Of(Encoding.ASCII.GetBytes(key)))?.Id;

    public int DamagedStores => Core?.Hosts.All.Sum(host => host.Damage.StoresNow) ?? 0;

    public void Start()
    {
        if (IsAlive || IsAbsent || !Survives(() => OrFail("start", StartProcess)) || !IsAlive)
            return;
        Started(this);
        foreach (var loop in _loops)
            loop.Wake();
    }

    /// <summary>The process dies, and maybe the machine with it.</summary>
    public void Crash(bool losesPower, string why)
    {
        if (IsAlive)
            Die(losesPower, why);
    }

    /// <summary>The process never starts again.</summary>
    public void Retire(string why)
    {
        Crash(losesPower: true, why);
        IsAbsent = true;
    }

    /// <summary>Returns the disk to a <see cref="SimulatedDisk.Snapshot"/>, which loses what was durable.</summary>
    public void SetBack(Action snapshot)
    {
        snapshot();
        _durable = null;
    }

    /// <summary>Does a piece of the process's work. False when the process died in it, inside a disk operation: then it
    /// is started again after a while.</summary>
    public bool Survives(Action work) => Survives(work, static work => work());

    private bool Survives<T>(T state, Action<T> work)
    {
        try
        {
            work(state);
        }
        catch (Exception failure) when (Disk.IsCut && failure is not ViolationException)
        {
            _world.Note($"node {Number} is cut off: {failure.GetType().Name}");
        }
        if (!Disk.IsCut)
            return true;
        _world.Counters.Count($"died in a {Disk.CutIn}");
        if (Disk.CutIn is not ("write" or "sync"))
            _world.Counters.Count("died in a change of files or blobs");
        Die(Disk.Moment == CutMoment.Torn, $"inside a {Disk.CutIn}");
        _world.Events.After(_world.Between(20_000, 2_000_000), Start);
        return false;
    }

    private void Die(bool losesPower, string why)
    {
        _world.Note($"node {Number} crashes ({why}{(losesPower ? ", power lost" : "")})");
        _world.Counters.Count(losesPower ? "fault: power lost" : "fault: process killed");
        _world.Counters.Count("replica reads", Core?.Gateway.ReplicaReadCount ?? 0);
        _committer?.TearCommit();
        _durable = _committer is { IsCommitting: false } committer ? committer.Durable : null;
        if (losesPower)
            Disk.LosePower();
        Disk.Mend();
        (Core, Server) = (null, null);
        Array.ForEach(_loops, loop => loop.Host = null);
        Clock.Forget();
        _life++;
        _network.BreakAll(Number);
        while (Sockets.Count > 0)
            Sockets[^1].Break();
    }

    /// <summary>The process ends by itself, with an error that names what is wrong with its disk. Somebody puts the
    /// disk right and starts it again.</summary>
    public void Refuse(Exception failure)
    {
        _world.Note($"node {Number} refuses its disk: {failure.Message}");
        _world.Counters.Count("damage: refused");
        _world.Counters.Count("damage: refused while running", IsAlive ? 1 : 0);
        Die(losesPower: false, "its disk is damaged");
        _world.Events.After(_world.Between(100_000, 3_000_000), () =>
        {
            Disk.Repair();
            Start();
        });
    }

    /// <summary>The process is stopped for a while: its clocks go on.</summary>
    public void Pause(long micros) =>
        Clock.StoppedUntilMicros = Math.Max(Clock.StoppedUntilMicros, _world.NowMicros + micros);

    /// <summary>One of its loops is stopped for a while, and the others have to do without it.</summary>
    public void HoldLoop(long micros)
    {
        if (IsAlive)
            _loops[_world.Random.Next(_loops.Length)].Hold(micros);
    }

    /// <summary>Runs something in this life of the process, later if it is stopped then, never if it is dead.
    /// </summary>
    public void Later(long delayMicros, Action action)
    {
        var life = _life;
        _world.Events.After(delayMicros, () =>
        {
            if (life != _life)
                return;
            if (Clock.StoppedUntilMicros > _world.NowMicros)
                Later(Clock.StoppedUntilMicros - _world.NowMicros, action);
            else
                action();
        });
    }

    public long SyncMicros() => _world.Between(80, 3_000) + SlowDiskMicros;

    /// <summary>Runs something on the node's first loop.</summary>
    public void OnLoop(Action<NodeCore> action)
    {
        if (Core is { } core)
            Post(0, () => action(core));
    }

    /// <summary>Runs something on a group's loop.</summary>
    public void OnLoopOf(ulong group, Action<ReplicaHost> action)
    {
        if (Core?.Hosts.Of(group) is { } host)
            Post(host.Options.Loop, () => action(host));
    }

    /// <summary>Runs something on each loop of the node.</summary>
    public void OnEachLoop(Action<LoopCore> action)
    {
        foreach (var loop in Core?.Loops ?? [])
            Post(loop.Host.Options.Loop, () => action(loop));
    }

    private void OrFail(string doing, Action work)
    {
        try
        {
            work();
        }
        catch (Exception failure) when (IsRefusal(failure))
        {
            Refuse(failure);
        }
        catch (Exception failure) when (failure is not ViolationException && !Disk.IsCut)
        {
            throw new ViolationException($"node {Number} could not {doing}: {failure}", failure);
        }
    }

    private IFileSystem LogFiles() => !_shape.IsEncrypted ? Disk
        : new EncryptedFileSystem(Disk, new EncryptionKey(new byte[EncryptionKey.Bytes]))
        {
            FillSalt = _world.Random.NextBytes,
        };

    private void StartProcess()
    {
        _life++;
        _committer = null;
        Disk.Mend();
        MayMove();
        // A process may come back with another number of loops.
        var loops = _shape.Loops ?? _world.Random.Next(1, LoopsMax + 1);
        var isOther = _loops.Length > 0 && _loops.Length != loops;
        _world.Counters.Count("starts with another number of loops", isOther ? 1 : 0);
        _world.Note($"node {Number} starts with {loops} loops");
        var salt = (ulong)_world.Random.NextInt64(1, long.MaxValue);
        var log = Log = AppendLog.Open(LogFiles(), "log", _shape.Log with { Salt = salt });
        if (_durable?.MissingIn(log) is { } missing)
        {
            _world.Counters.Count("damage: silent", Disk.Damage.IsPresent ? 1 : 0);
            SimulatedWorld.Fail($"node {Number} lost what was durable, and starts: {missing}");
        }
        BeforeStart?.Invoke(log, new FragileStores(new MemoryStoreEngine(Disk)) { OnContent = OnContent });
        var committer = _committer = new SimulatedCommitter(_world, this, log);
        _committer.Durable.Note(log);
        _loops = [.. Enumerable.Range(0, loops).Select(loop => new SimulatedLoop(_world, this, committer, loop))];
        var time = Time = new ClusterClock(Clock);
        Peers = new SimulatedPeers(this, _network, _shape.Nodes, (int)salt);
        Stores = FragileStores.Of(this);
        var live = new LiveSettings(new KeyEvents(), new MemoryLimit());
        // Some processes can afford only four readers.
        var heapBytes = _world.Seed % 7 == 0 && Number % 2 == 0 ? 1 << 20 : 1 << 30;
        var reads = new ReadBoard(loops, time) { Budget = new ReaderBudget(heapBytes) };
        var seams = _loops.Select(loop => new HostSeams(
            loop.Mailbox, time, new RoutedTransport(Peers.Routes, Peers.Transport), log, loop, Stores,
            new SimulatedBackground(_world, this, loop))
        {
            Post = loop.Tell,
            Space = Space,
            Reads = reads,
            Events = live.Events,
            Memory = live.Memory,
            Failures = live.Failures,
        });
        var seed = (ulong)_world.Random.NextInt64();
        var founding = Equipment.Aggregate(Founding(), (known, equip) => equip(known));
        Core = new NodeCore(Configure(_shape.OptionsOf(Number, seed)), [.. seams], founding);
        foreach (var host in Core.Hosts.All)
            _loops[host.Options.Loop].Host = host;
        Server = new ClientFront(Core, NullLogger.Instance).Create(ServerOptions(live), new AccessOptions());
        Server.Live.PipelineOrder = _shape.PipelineOrder;
        Peers.Attach(Core, Server);
        OpenShards(Core.Opener);
    }

    private void OpenShards(ReplicaOpener shards)
    {
        if (OpenMicros is null)
        {
            while (shards.OpenNext() is { } host)
                shards.AddOpened(host);
            return;
        }
        Later(OpenMicros(), () => Survives(() => OrFail("open a store", OpenNext)));

        void OpenNext()
        {
            if (shards.OpenNext() is not { } host)
                return;
            _world.Counters.Count("stores opened while serving");
            Post(host.Options.Loop, () => shards.AddOpened(host));
            OpenShards(shards);
        }
    }

    private RespServerOptions ServerOptions(LiveSettings live) => new()
    {
        Listen = new IPEndPoint(IPAddress.Loopback, 0),
        Live = live,
        Clock = Clock,
        Timers = new SimulatedTimers(this),
        Random = _world.Random,
        // The slow log would only cost time, and it reads the real clock.
        Parameters = new Dictionary<string, string> { ["slowlog-log-slower-than"] = "-1" },
        Limits = new ServerLimits
        {
            Replies = new HeapLimits(1L << 30).Replies,
            RequestsInFlightMax = _shape.RequestsInFlightMax,
        },
    };

    /// <summary>Machines come back under other addresses now and then.</summary>
    private void MayMove()
    {
        if (_life == 1 || !_world.Chance(0.2))
            return;
        _moves++;
        _world.Counters.Count("fault: new address");
    }

    private NodeFounding Founding() => new()
    {
        ClusterId = ClusterShape.ClusterId,
        NodeCount = Number > _shape.InitialNodes ? 0 : _shape.InitialNodes,
        Shards = _shape.Shards,
        Replicas = _shape.Replicas,
        Self = ClusterShape.RecordOf(Number, _moves) with { Name = Name, Zone = _shape.ZoneOf(Number) },
        Pace = ClusterShape.Pace,
        Routes = Routes,
    };

    private bool IsRefusal(Exception failure) =>
        Disk.Damage.IsPresent && !Disk.IsCut && DiskDamage.Explains(failure);

    /// <summary>Runs one iteration of a loop. False when the process died of it.</summary>
    internal bool TryTurn(SimulatedLoop loop)
    {
        var core = Core!;
        if (!Survives((Node: this, Loop: loop), static turn => turn.Node.TurnOrFail(turn.Loop)) || Core != core)
            return false;
        // A stall stops the whole process.
        Pause(Clock.StallMicros);
        Clock.StallMicros = 0;
        Turned(this, loop.Host!);
        return true;
    }

    private void Post(int loop, Action work)
    {
        _loops[loop].Mailbox.Post(work);
        _loops[loop].Wake();
    }

    private void TurnOrFail(SimulatedLoop loop)
    {
        try
        {
            loop.RunRound();
        }
        catch (Exception failure) when (IsRefusal(failure))
        {
            Refuse(failure);
        }
        catch (Exception failure) when (failure is not ViolationException && !Disk.IsCut)
        {
            throw new ViolationException($"node {Number} could not go on: {failure}", failure);
        }
    }
}
