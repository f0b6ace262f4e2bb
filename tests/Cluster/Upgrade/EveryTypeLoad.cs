using ShardStore.Client;
using ShardStore.Resp;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Upgrade;

/// <summary>Writes to keys of every type, directly and through scripts. Each worker has its own keys and counts its
/// rounds, so the right reply to every command is known, and a lost or repeated write shows at once.</summary>
internal sealed class EveryTypeLoad : IAsyncDisposable
{
    private const int Workers = 4;
    private const string Count =
        "local n = (redis.call('get', KEYS[1]) or 0) + 1 redis.call('set', KEYS[1], n) return n";

    /// <summary>Makes the collections outgrow a single record within a few rounds.</summary>
    private static readonly string s_padding = new('x', 300);
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(90);
    private readonly CancellationTokenSource _stop = new();
    private readonly ShardStoreClient _client;
    private readonly int[] _rounds = new int[Workers];
    private readonly Task[] _workers;

    private EveryTypeLoad(ShardStoreClient client)
    {
        _client = client;
        _workers = [.. Enumerable.Range(0, Workers).Select(worker => Task.Run(() => WorkAsync(worker)))];
    }

    public int Rounds => _rounds.Sum();

    public static async Task<EveryTypeLoad> StartAsync(LiveCluster cluster)
    {
        using (var connection = await cluster.ConnectAsync())
        {
            var library = $"#!lua name=counting\\nredis.register_function('count', function(KEYS) {Count} end)";
            Assert.Equal("\"counting\"", connection.Call($"function load \"{library}\""));
        }
        return new EveryTypeLoad(await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = cluster.Endpoints, Deadline = s_patience, AttemptsMax = 1000 }));
    }

    /// <summary>Waits until every worker has completed some more rounds.</summary>
    public async Task AdvanceAsync()
    {
        int[] wanted = [.. _rounds.Select(rounds => rounds + 2)];
        await Waiting.WatchAsync(
            () => Task.FromResult(_workers.Any(worker => worker.IsFaulted)
                || _rounds.Zip(wanted).All(pair => pair.First >= pair.Second)),
            s_patience, () => $"the load is stuck at rounds {string.Join(", ", _rounds)}");
        await Task.WhenAll(_workers.Where(worker => worker.IsFaulted));
    }

    /// <summary>Stops the workers, and reads back everything that they wrote.</summary>
    public async Task VerifyAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_workers);
        for (var worker = 0; worker < Workers; worker++)
        {
            var (key, rounds) = (KeyOf(worker), _rounds[worker]);
            var members = string.Join(' ', Enumerable.Range(1, rounds).Select(MemberOf));
            foreach (var (expected, command) in new (object, string)[]
            {
                (rounds, $"get {key}string"), (2 * rounds, $"get {key}script"), (rounds, $"bitcount {key}bits"),
                (members, $"lrange {key}list 0 -1"), (members, $"zrange {key}sorted 0 -1"),
                (rounds, $"scard {key}set"), (rounds, $"hlen {key}hash"), (rounds, $"xlen {key}stream"),
                (rounds, $"zcard {key}places"), (1, $"pfcount {key}visitors"), (0, $"llen {key}queue"),
                (MemberOf(rounds), $"hget {key}hash {rounds}"), (1, $"sismember {key}set {MemberOf(1)}"),
            })
            {
                await ExpectAsync(expected, RawCommandKind.Read, command.Split(' '));
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _client.DisposeAsync();
        await Task.WhenAll(_workers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private static string KeyOf(int worker) => $"{{worker{worker}}}";

    private static string MemberOf(int round) => $"{round}{s_padding}";

    private static string TextOf(RespReply reply) =>
        reply.Items.IsEmpty ? reply.Text : string.Join(' ', reply.Items.ToArray().Select(TextOf));

    private async Task WorkAsync(int worker)
    {
        var key = KeyOf(worker);
        while (!_stop.IsCancellationRequested)
        {
            var round = _rounds[worker] + 1;
            foreach (var (expected, command) in Round(key, round, MemberOf(round)))
                await ExpectAsync(expected, RawCommandKind.Write, command.Split(' '));
            await ExpectAsync((2 * round) - 1, RawCommandKind.Write, "eval", Count, "1", $"{key}script");
            await ExpectAsync(2 * round, RawCommandKind.Write, "fcall", "count", "1", $"{key}script");
            Volatile.Write(ref _rounds[worker], round);
            // The pause leaves the processor to the nodes that are starting.
            await Task.Delay(1000);
        }
    }

    private static (object Reply, string Command)[] Round(string key, int round, string member) =>
    [
        (round, $"incr {key}string"),
        (0, $"setbit {key}bits {round} 1"),
        (1, $"hset {key}hash {round} {member}"),
        (1, $"hpexpire {key}hash 3600000 fields 1 {round}"),
        (round, $"rpush {key}list {member}"),
        (1, $"sadd {key}set {member}"),
        (1, $"zadd {key}sorted {round} {member}"),
        (1, $"geoadd {key}places 13.4 52.5 {member}"),
        (round == 1 ? 1 : 0, $"pfadd {key}visitors same"),
        ($"{round}-1", $"xadd {key}stream {round}-1 field {member}"),
        ("OK", $"xgroup create {key}stream group{round} {round}-0"),
        ($"{key}stream {round}-1 field {member}", $"xreadgroup group group{round} reader streams {key}stream >"),
        (1, $"xack {key}stream group{round} {round}-1"),
        (1, $"xgroup destroy {key}stream group{round}"),
        (1, $"lpush {key}queue {member}"),
        ($"{key}queue {member}", $"brpop {key}queue 10"),
        (1, $"copy {key}list {key}copy replace"),
        (1, $"del {key}copy"),
    ];

    private async Task ExpectAsync(object expected, RawCommandKind kind, params string[] words)
    {
        var reply = await _client.ExecuteAsync(new RawCommand
        {
            Name = words[0],
            Arguments = [.. words[1..].Select(word => (KvBytes)word)],
            KeyIndex = Array.FindIndex(words[1..], word => word.StartsWith('{')),
            Kind = kind,
        });
        Safety.Equal($"{expected}", TextOf(reply), $"the reply to {string.Join(' ', words.Take(3))}");
    }
}
