using System.Diagnostics;
using System.Globalization;
using ShardStore.Cli.Access;
using ShardStore.Cli.Loading;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Resp;

namespace ShardStore.Cli.Backup;

/// <summary>One database of the cluster that is restored into, through the SDK: it finds the shards, follows them, and
/// sends a write again until its outcome is known.</summary>
internal sealed class RestoreTarget : IAsyncDisposable
{
    /// <summary>Longer than the SDK's own: a restore rather waits for an election than breaks off.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    /// <summary>Busy nodes take seconds for a handshake and a login.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(2);

    private const int AttemptsMax = 100;
    private const int ClockMarginMs = 1_000;

    private readonly ShardStoreClient _client;
    private readonly ClientOptions _options;
    private readonly long _connectedAt = Stopwatch.GetTimestamp();
    private long _connectedMs;

    private ClusterFacts _cluster = new();

    private RestoreTarget(ShardStoreClient client, ClientOptions options) => (_client, _options) = (client, options);

    /// <summary>The cluster's time, by which its keys end. This machine's clock may be wrong.</summary>
    public long NowMs => Volatile.Read(ref _connectedMs) + ElapsedMs;

    /// <summary>No node's clock is ahead of this, even allowing for the delay with which the time was read.</summary>
    public long LatestMs => NowMs + ClockMarginMs;

    public int Database => _options.Database;

    public TargetShards Shards => _cluster.Shards;

    /// <summary>Other clients probably use the cluster, so their latency matters more than the speed of the load.
    /// </summary>
    public bool IsInUse { get => _cluster.IsInUse; set => _cluster.IsInUse = value; }

    public int NodeCount => _options.Endpoints.Count;

    private long ElapsedMs => (long)Stopwatch.GetElapsedTime(_connectedAt).TotalMilliseconds;

    /// <summary>Finds the client ports through the admin API.</summary>
    public static async Task<RestoreTarget> ConnectAsync(
        Uri admin, ClientTls tls, WorkProgress progress, CancellationToken stop)
    {
        using var client = new AdminClient(admin);
        var nodes = await client.GetAsync("nodes", AdminJson.Default.IReadOnlyListNodeView, stop);
        string[] endpoints =
            [.. nodes.OrderBy(node => node.State == "down").Select(node => $"{new NodeAddress(node.Host, node.Port)}")];
        var needsTls = await ClientPorts.TakeTlsOnlyAsync(endpoints, stop);
        if (!needsTls && tls.HasCertificate)
            progress.Say("--tls-cert-file is not used, because the nodes' client ports accept plaintext connections");
        return await ConnectAsync(endpoints, needsTls ? tls : null, stop);
    }

    public static Task<RestoreTarget> ConnectAsync(
        IReadOnlyList<string> endpoints, ClientTls? tls, CancellationToken stop) =>
        ConnectAsync(endpoints, tls, ClientLogin.Read(), stop);

    public static async Task<RestoreTarget> ConnectAsync(
        IReadOnlyList<string> endpoints, ClientTls? tls, ClientLogin? login, CancellationToken stop)
    {
        return await ConnectAsync(
            new ClientOptions
            {
                Endpoints = endpoints,
                Deadline = Deadline,
                ConnectTimeout = ConnectTimeout,
                AttemptsMax = AttemptsMax,
                // Many collections are restored at once, and an element cannot be sent in parts.
                UnsentBytesMax = 512 << 20,
                ClientName = "shardstore-restore",
                Tls = tls?.For(host: null),
                User = login?.User,
                Password = login?.Password,
            },
            stop);
    }

    public async Task<RestoreTarget> ConnectToAsync(int database, CancellationToken stop)
    {
        var target = await ConnectAsync(_options with { Database = database }, stop);
        target._cluster = _cluster;
        return target;
    }

    /// <summary>Reads the cluster's clock again. No command that has already returned ran later than the result.
    /// </summary>
    public async Task<long> ReadLatestMsAsync(CancellationToken stop)
    {
        var time = await ExecuteAnywhereAsync(["TIME"], stop);
        var nowMs = (long.Parse(time.Items.Span[0].Text, CultureInfo.InvariantCulture) * 1_000)
            + (long.Parse(time.Items.Span[1].Text, CultureInfo.InvariantCulture) / 1_000);
        Volatile.Write(ref _connectedMs, nowMs - ElapsedMs);
        return nowMs + ClockMarginMs;
    }

    public async Task<bool> HoldsKeysAsync(CancellationToken stop)
    {
        await foreach (var key in _client.ScanAsync(cancellationToken: stop))
            return true;
        return false;
    }

    /// <summary>Returns null if a node does not answer. The result may be wrong while leaders change.</summary>
    public async Task<long?> CountKeysAsync(CancellationToken stop)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(stop);
        patience.CancelAfter(CountTimeout);
        try
        {
            return (await ExecuteOnLeadersAsync(["DBSIZE"], patience.Token)).Sum(reply => reply.Integer);
        }
        catch (Exception failure) when (
            failure is ClientException || (failure is OperationCanceledException && !stop.IsCancellationRequested))
        {
            return null;
        }
    }

    public IAsyncEnumerable<KvBytes> ScanAsync(CancellationToken stop) => _client.ScanAsync(cancellationToken: stop);

    public ChangeStream Changes(string name) => _client.Changes(name);

    /// <summary>For a command without keys that may be repeated.</summary>
    public ValueTask<RespReply> ExecuteAnywhereAsync(KvBytes[] words, CancellationToken stop) =>
        _client.ExecuteAsync(WithoutKeys(words), null, stop);

    public Task<RespReply[]> ExecuteOnLeadersAsync(KvBytes[] words, CancellationToken stop) =>
        _client.ExecuteOnLeadersAsync(WithoutKeys(words), stop);

    public async Task ReadShardsAsync(CancellationToken stop) =>
        _cluster.Shards = TargetShards.Parse(await ExecuteAnywhereAsync(["CLUSTER", "SLOTS"], stop));

    public async Task<bool> ExistsAsync(KvBytes key, CancellationToken stop) =>
        await _client.ExistsAsync(key, cancellationToken: stop);

    public ValueTask<RespReply> ExecuteAsync(
        KvBytes key, KvBytes[] words, RawCommandKind kind, CancellationToken stop) =>
        ExecuteAsync(words, Array.IndexOf(words, key, 1), kind, stop);

    public ValueTask<RespReply> ExecuteAsync(KvBytes[] words, int keyAt, RawCommandKind kind, CancellationToken stop)
    {
        var arguments = new ArraySegment<KvBytes>(words, 1, words.Length - 1);
        var command = new RawCommand { Name = $"{words[0]}", Arguments = arguments, Kind = kind, KeyIndex = keyAt - 1 };
        return _client.ExecuteAsync(command, null, stop);
    }

    private static RawCommand WithoutKeys(KvBytes[] words) =>
        new() { Name = $"{words[0]}", Arguments = words[1..], Kind = RawCommandKind.Read, KeyIndex = -1 };

    private static async Task<RestoreTarget> ConnectAsync(ClientOptions options, CancellationToken stop)
    {
        var target = new RestoreTarget(await ShardStoreClient.ConnectAsync(options, stop), options);
        await target.ReadLatestMsAsync(stop);
        return target;
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    /// <summary>What all databases have in common.</summary>
    private sealed class ClusterFacts
    {
        public TargetShards Shards { get; set; } = TargetShards.Unknown;
        public bool IsInUse { get; set; }
    }
}
