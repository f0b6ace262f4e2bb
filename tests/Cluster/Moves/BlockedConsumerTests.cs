using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Moves;

/// <summary>Producers and blocked consumers on real nodes, while their shard changes.</summary>
public sealed class BlockedConsumerTests
{
    /// <summary>Limits the rate of the producers, so that starting nodes get some CPU.</summary>
    private const int PauseMs = 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private static readonly (string Push, string Pop)[] s_queues =
    [
        ("rpush {q}list #", "blpop {q}list 0.002"),
        ("zadd {q}zset 1 #", "bzpopmin {q}zset 0.05"),
        ("xadd {q}stream * job #", "xreadgroup group g c count 2 block 50 streams {q}stream >"),
    ];

    private readonly ConcurrentQueue<string> _pushed = new();
    private readonly ConcurrentQueue<string> _popped = new();
    private volatile bool _isPushing = true;
    private volatile bool _isPopping = true;

    [LongFact]
    public async Task Each_element_is_delivered_once_through_a_move_a_split_and_a_killed_leader()
    {
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape { Nodes = 4, Shards = 1 });
        using var api = new AdminApi(cluster.AdminPorts);
        using var main = new Caller(cluster);
        Assert.Equal("+OK", main.Call("xgroup create {q}stream g $ mkstream"));
        var producer = Run(cluster, Produce);
        var consumers = s_queues.Concat(s_queues).Select(queue => Run(cluster, each => Consume(each, queue.Pop)));
        var sleeper = Run(cluster, each => Assert.Contains("wake", each.Call("blpop {q}rare 0")));
        Task[] all = [producer, sleeper, .. consumers];

        await UntilPoppedAsync(100, all);
        var holders = (await api.ShardAsync(1)).Replicas.Select(replica => replica.Node);
        var spare = Enumerable.Range(1, cluster.Count).Select(number => $"n{number}").Except(holders).Single();
        var move = new Move(api, await api.MigrateAsync(1, $"n{main.FindLeader() + 1}", spare));
        await move.WaitEndAsync();
        Assert.Equal("Done", move.View.Stage);
        await UntilPoppedAsync(_popped.Count + 100, all);
        await Ctl.RunAsync(cluster.AdminPorts[0], "split", "1", "--at", "8192", "--watch");
        await UntilPoppedAsync(_popped.Count + 100, all);
        await cluster.KillAsync(main.FindLeader());
        await UntilPoppedAsync(_popped.Count + 100, all);

        main.Call("rpush {q}rare wake");
        _isPushing = false;
        await producer.WaitAsync(Patience);
        await UntilPoppedAsync(_pushed.Count, all);
        _isPopping = false;
        await Task.WhenAll(all).WaitAsync(Patience);
        Safety.Equal(_pushed.Order(), _popped.Order(), "an element was lost or delivered twice");
    }

    /// <summary>Only the last few pops of each consumer from a killed node may be delivered again.</summary>
    [LongFact]
    public async Task Plain_pops_lose_nothing_and_are_repeated_only_after_a_crash()
    {
        const int Consumers = 16, Kills = 3;
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape { Shards = 1 });
        using var main = new Caller(cluster);
        var consumers = Enumerable.Range(0, Consumers)
            .Select(_ => Run(cluster, each => Consume(each, "brpop {q}list 0.05", isOnce: false))).ToArray();
        async Task WhilePoppingAsync(Func<Task> change)
        {
            var isChanging = true;
            var producer = Run(cluster, caller =>
            {
                while (Volatile.Read(ref isChanging))
                {
                    var jobs = Enumerable.Range(_pushed.Count, Consumers).Select(i => $"job{i}").ToList();
                    caller.Call("lpush {q}list " + string.Join(' ', jobs));
                    jobs.ForEach(_pushed.Enqueue);
                    Thread.Sleep(PauseMs);
                }
            });
            await UntilPoppedAsync(_popped.Count + 500, consumers);
            await change();
            Volatile.Write(ref isChanging, false);
            await producer;
        }
        async Task RestartLeaderAsync(Func<int, Task> stop)
        {
            var leader = 0;
            await WhilePoppingAsync(async () =>
            {
                await stop(leader = main.FindLeader());
                await UntilPoppedAsync(_popped.Count + 500, consumers);
            });
            cluster.Start(leader);
            await cluster.WaitReadyAsync();
        }

        await WhilePoppingAsync(() => Ctl.RunAsync(cluster.AdminPorts[0], "split", "1", "--at", "8192", "--watch"));
        await RestartLeaderAsync(cluster.StopAsync);
        await UntilPoppedAsync(_pushed.Count, consumers);
        var beforeKills = _pushed.ToHashSet();
        for (var i = 0; i < Kills; i++)
            await RestartLeaderAsync(cluster.KillAsync);
        // This key expires after the record of every unconfirmed pop.
        main.Call($"set {{q}}timer 1 px {Engine.Deliveries.TimeoutMs + 2_000}");
        await Waiting.UntilAsync(
            () => main.Call("getex {q}timer") == "nil" && !_pushed.Except(_popped).Any(),
            Patience, () => $"lost {string.Join(' ', _pushed.Except(_popped).Take(20))}");
        Safety.Equal(beforeKills.Count, _popped.Count(beforeKills.Contains), "the deliveries before the first kill");
        var repeated = _popped.Count - _pushed.Count;
        Safety.Check(repeated <= 3 * Kills * Consumers, $"{repeated} elements were delivered again");
        _isPopping = false;
        await Task.WhenAll(consumers).WaitAsync(Patience);
    }

    private static Task Run(LiveCluster cluster, Action<Caller> work) => Task.Factory.StartNew(
        () =>
        {
            using var caller = new Caller(cluster);
            work(caller);
        },
        TaskCreationOptions.LongRunning);

    private Task UntilPoppedAsync(int count, Task[] tasks) => Waiting.UntilAsync(
        () => tasks.FirstOrDefault(task => task.IsFaulted) is { } task ? throw task.Exception! : _popped.Count >= count,
        Patience, () => $"{_popped.Count} of {count} elements");

    private void Produce(Caller caller)
    {
        for (var i = 0; _isPushing; i++)
        {
            caller.Call(s_queues[i % s_queues.Length].Push.Replace("#", $"job{i}", StringComparison.Ordinal));
            _pushed.Enqueue($"job{i}");
            Thread.Sleep(PauseMs);
        }
    }

    private void Consume(Caller caller, string pop, bool isOnce = true)
    {
        while (_isPopping)
        {
            foreach (Match job in Regex.Matches(caller.Call(pop, isOnce), @"job\d+"))
                _popped.Enqueue(job.Value);
        }
    }

    /// <summary>Sends each command to one node after another, until one executes it.</summary>
    private sealed class Caller(LiveCluster cluster) : IDisposable
    {
        private static int s_count;
        private readonly int _id = Interlocked.Increment(ref s_count);
        private RespClient? _client;
        private int _node;
        private long _number;

        public int FindLeader()
        {
            Call("del {q}nothing");
            return _node;
        }

        public string Call(string command, bool isOnce = true)
        {
            var line = isOnce ? $"shardstore.once {_id} 0 {++_number} {command}" : command;
            for (var tries = 1; ; tries++)
            {
                var reply = TryCall(line);
                if (reply != "closed" && !reply.StartsWith('-'))
                    return reply;
                Assert.Matches("^(closed|-MOVED|-CLUSTERDOWN|-SHARDSTORE.UNKNOWN)", reply);
                Assert.True(tries < 300, reply);
                Dispose();
                (_client, _node) = (null, (_node + 1) % cluster.Count);
                Thread.Sleep(tries);
            }
        }

        public void Dispose() => _client?.Dispose();

        private string TryCall(string line)
        {
            try
            {
                _client ??= cluster.ConnectAsync(_node).GetAwaiter().GetResult();
                // A client that gave up and asked again would hide a missed wake-up.
                _client.Socket.ReceiveTimeout = 0;
                return _client.Call(line);
            }
            catch (Exception failure) when (failure is IOException or SocketException)
            {
                return "closed";
            }
        }
    }
}
