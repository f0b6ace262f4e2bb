using System.Diagnostics;
using System.Globalization;
using ShardStore.Cli.Access;
using ShardStore.Client;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Resp;

namespace ShardStore.Cli.Backup;

/// <summary>One database of the cluster that is restored into, through the SDK: it finds the shards, follows them, and
/// sends a write again until its outcome is known.</summary>
internal sealed class RestoreTarget : IAsyncDisposable
{
    /// <summary>One command carries little more than 30 MiB. Longer values go in parts.</summary>
    private const int PartBytes = 16 << 20;

    /// <summary>Longer than the SDK's own: a restore rather waits for an election than breaks off.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    /// <summary>Busy nodes take seconds for a handshake and a login.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    private const int AttemptsMax = 100;
    private const int ClockMarginMs = 1_000;

    private readonly ShardStoreClient _client;
    private readonly ClientOptions _options;
    private readonly long _connectedAt = Stopwatch.GetTimestamp();
    private long _connectedMs;

    private RestoreTarget(ShardStoreClient client, ClientOptions options) => (_client, _options) = (client, options);

    /// <summary>The cluster's time, by which its keys end. This machine's clock may be wrong.</summary>
    public long NowMs => Volatile.Read(ref _connectedMs) + ElapsedMs;

    /// <summary>No node's clock is ahead of this, even allowing for the delay with which the time was read.</summary>
    public long LatestMs => NowMs + ClockMarginMs;

    public int Database => _options.Database;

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

    public static async Task<RestoreTarget> ConnectAsync(
        IReadOnlyList<string> endpoints, ClientTls? tls, CancellationToken stop)
    {
        var login = ClientLogin.Read();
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

    public Task<RestoreTarget> ConnectToAsync(int database, CancellationToken stop) =>
        ConnectAsync(_options with { Database = database }, stop);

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

    public IAsyncEnumerable<KvBytes> ScanAsync(CancellationToken stop) => _client.ScanAsync(cancellationToken: stop);

    /// <summary>For a command without keys that may be repeated.</summary>
    public ValueTask<RespReply> ExecuteAnywhereAsync(KvBytes[] words, CancellationToken stop) =>
        _client.ExecuteAsync(WithoutKeys(words), null, stop);

    public Task<RespReply[]> ExecuteOnLeadersAsync(KvBytes[] words, CancellationToken stop) =>
        _client.ExecuteOnLeadersAsync(WithoutKeys(words), stop);

    public async Task WriteAsync(StoredRecord record, CancellationToken stop)
    {
        var end = record.ExpireAtMs.ToString(CultureInfo.InvariantCulture);
        if (!NeedsParts(record))
        {
            KvBytes[] arguments = record.ExpireAtMs == 0
                ? [record.Key, record.Value]
                : [record.Key, record.Value, "PXAT", end];
            await WriteAsync("SET", arguments, stop);
            return;
        }
        for (var at = 0; at < record.Value.Length; at += PartBytes)
        {
            var part = new ReadOnlyMemory<byte>(record.Value, at, Math.Min(PartBytes, record.Value.Length - at));
            await WriteAsync(at == 0 ? "SET" : "APPEND", [record.Key, part], stop);
        }
        if (record.ExpireAtMs != 0)
            await WriteAsync("PEXPIREAT", [record.Key, end], stop);
    }

    /// <summary>Writes a value so that it appears at once. Returns false if the key exists and is kept.</summary>
    public async Task<bool> PublishAsync(StoredRecord record, bool replaces, CancellationToken stop)
    {
        if (NeedsParts(record))
        {
            return await StagedKey.WriteAsync(
                this, record.Key, replaces,
                staged => WriteAsync(record with { Key = staged.Span.ToArray() }, stop), stop);
        }
        KvBytes[] expiry = record.ExpireAtMs == 0 ? [] : ["PXAT", $"{record.ExpireAtMs}"];
        KvBytes[] set = ["SET", record.Key, record.Value, .. expiry];
        return !(await ExecuteAsync(record.Key, replaces ? set : [.. set, "NX"], RawCommandKind.Write, stop)).IsNull;
    }

    public async Task<bool> ExistsAsync(KvBytes key, CancellationToken stop) =>
        await _client.ExistsAsync(key, cancellationToken: stop);

    /// <summary>Value and end as in the backup.</summary>
    public async Task<bool> HasSameAsync(StoredRecord record, CancellationToken stop)
    {
        if (await _client.GetAsync(record.Key, cancellationToken: stop) is not { } value
            || !value.Span.SequenceEqual(record.Value))
            return false;
        var end = await _client.ExecuteAsync(
            new RawCommand { Name = "PEXPIRETIME", Arguments = [record.Key], Kind = RawCommandKind.Read },
            cancellationToken: stop);
        return end.Integer == (record.ExpireAtMs == 0 ? -1 : record.ExpireAtMs);
    }

    public ValueTask<RespReply> ExecuteAsync(KvBytes key, KvBytes[] words, RawCommandKind kind, CancellationToken stop)
    {
        var command = new RawCommand { Name = $"{words[0]}", Arguments = words[1..], Kind = kind };
        return _client.ExecuteAsync(command with { KeyIndex = Array.IndexOf(words, key, 1) - 1 }, null, stop);
    }

    public static bool NeedsParts(StoredRecord record) => record.Value.Length > PartBytes;

    public static string Show(StoredRecord record) => RespErrorText.Show(record.Key);

    private static RawCommand WithoutKeys(KvBytes[] words) =>
        new() { Name = $"{words[0]}", Arguments = words[1..], Kind = RawCommandKind.Read, KeyIndex = -1 };

    private static async Task<RestoreTarget> ConnectAsync(ClientOptions options, CancellationToken stop)
    {
        var target = new RestoreTarget(await ShardStoreClient.ConnectAsync(options, stop), options);
        await target.ReadLatestMsAsync(stop);
        return target;
    }

    private async Task WriteAsync(string command, KvBytes[] arguments, CancellationToken stop) =>
        await _client.ExecuteAsync(
            new RawCommand { Name = command, Arguments = arguments, Kind = RawCommandKind.Write },
            cancellationToken: stop);

    public ValueTask DisposeAsync() => _client.DisposeAsync();
}
