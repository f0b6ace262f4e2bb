using System.Text;
using ShardStore.Engine;
using ShardStore.Resp;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using ShardStore.Tests.Histories;

namespace ShardStore.Simulation;

/// <summary>Sends bursts of transactions across shards through the standalone ports of several nodes.</summary>
internal sealed class TransactionPlan(SimulatedCluster cluster)
{
    private const int ClientsPerBurst = 4;
    private const int RequestsPerClient = 7;
    private const int LeaseClientsPerBurst = 2;
    private const int IncrementsPerClient = 2;
    private const int WatchesPerBurst = 100;
    private const int FinalReadsMax = 20;

    private readonly SimulatedWorld _world = cluster.World;
    private readonly int _database = cluster.World.Seed % 5 == 0 ? 3 : 0;
    private readonly List<ClientConnection> _connections = [];
    private readonly TransactionWorkload _workload = new(
        cluster.World.Random, cluster.World.NextStamp, SimulatedWorld.Fail)
    {
        ElementBytes = cluster.World.Chance(0.3) ? 400 : 0,
    };

    private readonly LeaseWorkload _leases = new(cluster.World);

    public bool Stopping { get; set; }

    private WatchWorkload Watches => field ??= new WatchWorkload(_world, _leases);

    /// <summary>All requests are answered, and have left no reservation, intent or decision behind.</summary>
    public string? Missing => !_connections.TrueForAll(connection => connection.IsIdle) ? "transactions are in progress"
        : cluster.Alive.SelectMany(node => node.Core!.Loops).SelectMany(loop => loop.Requests.Shards)
            .FirstOrDefault(shard => shard.Shard.Commands.Intents.All.Length + shard.Locks.ReservationCount > 0)
            is { } locked ? $"shard {locked.Group.Id} has {locked.Locks.ReservationCount} reservations and "
            + $"{locked.Shard.Commands.Intents.All.Length} intents" : null;

    public void Start() => _world.Events.After(_world.Between(500_000, 4_000_000), Burst);

    public void Check()
    {
        var isRead = false;
        for (var attempt = 0; attempt < FinalReadsMax && !isRead; attempt++)
        {
            if (Connect() is { } connection)
                Send(connection, _workload.ReadEverything(), isAnswered => isRead = isAnswered);
            _world.Events.RunUntil(_world.NowMicros + 2_000_000, () => isRead);
        }
        if (!isRead)
            SimulatedWorld.Fail("the keys of the transactions cannot be read after all faults are over");
        _leases.Check();
        var (counters, loops) = (_world.Counters, cluster.Alive.SelectMany(node => node.Core!.Loops));
        counters.Count("transactions: checked for cycles", _workload.CheckedCount);
        counters.Count("transactions: completed", cluster.Alive.Sum(node => node.Core!.Transactions.CompletedCount));
        counters.Count("transactions: retried", cluster.Alive.Sum(node => node.Core!.Transactions.RetryCount));
        counters.Count("transactions: batches grown", cluster.Alive.Sum(node => node.Core!.Transactions.GrowthCount));
        counters.Count(
            "transactions: locked before they ran", cluster.Alive.Sum(node => node.Core!.Transactions.LockCount));
        counters.Count("transactions: lock waits", loops.Sum(loop => loop.Requests.LockWaitCount));
        counters.Count("transactions: intents recovered", loops.Sum(loop => loop.Intents.RecoveredCount));
    }

    private static bool IsUsable(SimulatedNode node) =>
        node.IsServing && Features.Transactions.IsEnabledAt(node.Core!.Routing.Map.Level);

    private ClientConnection? Connect() =>
        cluster.Node(cluster.RandomNode()) is var node && IsUsable(node) ? Connect(node) : null;

    private ClientConnection Connect(SimulatedNode node)
    {
        _connections.Add(new ClientConnection(node, isStandalone: true));
        if (_database != 0)
            _connections[^1].Configure("SELECT", $"{_database}");
        return _connections[^1];
    }

    private void Burst()
    {
        if (Stopping)
            return;
        if (_world.Chance(0.15))
            new BackupPlan(cluster, _workload, _database) { OnHeld = StartClients }.Start();
        else
            StartClients();
        Start();
    }

    private void StartClients()
    {
        for (var i = 0; i < ClientsPerBurst; i++)
        {
            if (Connect() is { } connection)
                Continue(connection, RequestsPerClient);
        }
        for (var i = 0; i < LeaseClientsPerBurst; i++)
        {
            if (Connect() is { } holder)
                UseLeases(holder, RequestsPerClient);
            if (Connect() is { } watcher)
                Increment(watcher, IncrementsPerClient);
        }
        Watch(WatchesPerBurst);
    }

    private void UseLeases(ClientConnection connection, int left)
    {
        if (connection.IsOpen && !Stopping && left > 0)
            Send(connection, _leases.Draw(), _ => UseLeases(connection, left - 1));
        else
            connection.Close();
    }

    /// <summary>After a failure, the connection may still have watches, and is not used again.</summary>
    private void Increment(ClientConnection connection, int left)
    {
        if (Stopping || left == 0)
        {
            connection.Close();
            return;
        }
        Watches.Increment((request, then) =>
        {
            if (connection.IsOpen)
                Send(connection, request, then);
        }, isAnswered => Increment(connection, isAnswered ? left - 1 : 0));
    }

    /// <summary>Between the decision and the last commit, this reads a list of the home shard and then a locked one,
    /// each at its leader. Random reads rarely meet this moment.</summary>
    private void Watch(int left)
    {
        if (Stopping || left == 0)
            return;
        if (FindList((intents, _) => Array.Exists(intents.All, intent => intent.IsDecision)) is not { } decided)
        {
            _world.Events.After(_world.Between(1_000, 4_000), () => Watch(left - 1));
            return;
        }
        Read(decided, () =>
        {
            if (FindList((intents, key) => intents.HolderOf(Encoding.ASCII.GetBytes(key)) is not null) is { } locked)
                Read(locked, () => _world.Counters.Count("transactions: locked keys read after a decision"));
            _world.Events.After(10_000, () => Watch(left - 1));
        });
    }

    private (SimulatedNode Node, string Key)? FindList(Func<ShardIntents, string, bool> matches)
    {
        foreach (var node in cluster.Alive.Where(IsUsable))
        {
            foreach (var key in _workload.Lists)
            {
                if (node.GroupOf(key) is { IsReadyLeader: true } group && matches(group.Shard!.Commands.Intents, key))
                    return (node, key);
            }
        }
        return null;
    }

    private void Read((SimulatedNode Node, string Key) list, Action then)
    {
        var connection = Connect(list.Node);
        Send(connection, _workload.ReadList(list.Key), _ => then());
        connection.Close();
    }

    private void Continue(ClientConnection connection, int left)
    {
        if (!connection.IsOpen || Stopping || left <= 0)
        {
            connection.Close();
            return;
        }
        for (; _world.Chance(0.3); left--)
            Send(connection, _workload.Draw(connection), _ => { });
        // A request that arrives a little later may still join the batch of the earlier ones.
        _world.Events.After(_world.Chance(0.5) ? 0 : _world.Between(50, 2_000), () =>
        {
            if (connection.IsOpen && !Stopping)
                Send(connection, _workload.Draw(connection), _ => Continue(connection, left - 1));
            else
                connection.Close();
        });
    }

    private void Send(ClientConnection connection, DrawnRequest request, Action<bool> then)
    {
        RespReply? queueError = null;
        foreach (var line in request.Lines.Length > 1 ? request.Lines.Prepend(["MULTI"]) : [])
            connection.Send(line, reply => queueError ??= reply is { IsError: true } ? reply : null);
        connection.Send(request.Lines.Length > 1 ? ["EXEC"] : request.Lines[0], reply =>
        {
            var error = (queueError ?? reply) is { IsError: true } failure ? failure.Text : null;
            if (error is null || ErrorReplies.IsUnknownOutcome(error))
                request.Check(error is null ? reply : null);
            else if (!ErrorReplies.IsRefusal(error, cluster))
                SimulatedWorld.Fail($"a transaction with {request.Lines[0][0]} returned '{error}'");
            then(reply is { IsError: false });
        });
    }
}
