using System.Globalization;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;
using ShardStore.Client;
using ShardStore.Resp;

namespace ShardStore.Cli.Export;

/// <summary>The connections to the target of an export, which follow the redirects of a Redis Cluster. A command whose
/// outcome is unknown is never repeated. A failure that may pass is an <see cref="IOException"/>, after which the
/// caller must connect again, and any other is a <see cref="BackupException"/>.</summary>
internal sealed class TargetRouter(NodeAddress seed, SourceAccess access) : IDisposable
{
    private const int RoundsMax = 50;

    /// <summary>A key that is being migrated may be redirected twice, so only later rounds wait.</summary>
    private const int QuickRounds = 3;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    /// <summary>The errors of a failover, a restart or an overload.</summary>
    private static readonly string[] s_passing =
    [
        "MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "LOADING", "BUSY", "MASTERDOWN", "READONLY", "NOREPLICAS",
        "SHARDSTORE.UNKNOWN", "SHARDSTORE.OVERLOADED",
    ];

    private readonly Dictionary<NodeAddress, Link> _links = [];
    private readonly NodeAddress[] _owners = [.. Enumerable.Repeat(seed, HashSlot.Count)];

    /// <summary>The node that describes a Redis Cluster, or null for a single server.</summary>
    private NodeAddress? _guide;

    private NodeAddress[] _replicas = [];

    public NodeAddress[] Masters { get; private set; } = [seed];

    /// <summary>Grows whenever a slot is found to be moving or to have moved.</summary>
    public long Moves { get; private set; }

    public static string CodeOf(RespReply reply) => reply.IsError ? reply.Text.Split(' ', 2)[0] : "";

    /// <summary>Replaces all connections. Any known node can describe a cluster whose seed is down.</summary>
    public async Task ConnectAsync(CancellationToken stop)
    {
        NodeAddress[] known = [.. Masters.Prepend(seed).Union(_replicas)];
        foreach (var address in known)
        {
            Dispose();
            try
            {
                var report = await CallAsync(address, database: 0, ["INFO"], stop);
                _guide = report.Text.Contains("cluster_enabled:1", StringComparison.Ordinal) ? address : null;
                await RefreshAsync(stop);
                return;
            }
            catch (IOException) when (address != known[^1])
            {
                continue;
            }
        }
    }

    public async Task RefreshAsync(CancellationToken stop)
    {
        if (_guide is not { } guide)
            return;
        var ranges = (await CallAsync(guide, database: null, ["CLUSTER", "SLOTS"], stop)).Items.ToArray();
        if (ranges is [])
            throw new IOException($"the cluster of the target {guide} has no slots");
        foreach (var range in ranges.Select(range => range.Items.ToArray()))
        {
            var master = NodeOf(range[2]);
            for (var slot = (int)range[0].Integer; slot <= range[1].Integer; slot++)
                (Moves, _owners[slot]) = (Moves + (_owners[slot] == master ? 0 : 1), master);
        }
        Masters = [.. _owners.Distinct()];
        _replicas = [.. ranges.SelectMany(range => range.Items[3..].ToArray()).Select(NodeOf).Distinct()];

        NodeAddress NodeOf(RespReply node) =>
            AddressOf(node.Items.Span[0].Text, (int)node.Items.Span[1].Integer, guide);
    }

    /// <summary>Throws any error. The database is null for a command that does not depend on it.</summary>
    public async Task<RespReply> CallAsync(NodeAddress node, ulong? database, KvBytes[] words, CancellationToken stop)
    {
        var reply = Checked((await LinkTo(node).SendAsync(database, [words], stop))[0]);
        return reply.IsError ? throw new BackupException($"the target {node} refused {words[0]}: {reply.Text}") : reply;
    }

    /// <summary>For a command without keys. The reply may be an error.</summary>
    public async Task<RespReply> AskAsync(NodeAddress node, KvBytes[] words, CancellationToken stop) =>
        Checked((await LinkTo(node).SendAsync(database: null, [words], stop))[0]);

    /// <inheritdoc cref="IKeyServer.SendAsync"/>
    public async Task<RespReply[]> SendAsync(ulong database, IReadOnlyList<KeyCommand> commands, CancellationToken stop)
    {
        var replies = new RespReply[commands.Count];
        Attempt[] attempts = [.. commands.Select((command, i) => new Attempt(i, OwnerOf(command), IsAsking: false))];
        for (var round = 1; attempts.Length > 0 && round <= RoundsMax; round++)
        {
            if (round > QuickRounds)
                await Task.Delay(s_pause, stop);
            await Task.WhenAll(attempts.GroupBy(attempt => attempt.Node).Select(SendToAsync));
            attempts = [.. attempts.Select(each => Redirect(each, commands[each.Index], replies[each.Index]))
                .OfType<Attempt>()];
        }
        return Array.ConvertAll(replies, Checked);

        async Task SendToAsync(IGrouping<NodeAddress, Attempt> own)
        {
            KvBytes[][] words = [.. own.SelectMany(IEnumerable<KvBytes[]> (each) =>
                each.IsAsking ? [["ASKING"], commands[each.Index].Words] : [commands[each.Index].Words])];
            var (received, at) = (await LinkTo(own.Key).SendAsync(database, words, stop), -1);
            foreach (var each in own)
                replies[each.Index] = received[at += each.IsAsking ? 2 : 1];
        }
    }

    public void Dispose()
    {
        foreach (var link in _links.Values)
            link.Dispose();
        _links.Clear();
    }

    private static RespReply Checked(RespReply reply) => reply.IsError && s_passing.Contains(CodeOf(reply))
        ? throw new IOException($"the target replied {reply.Text}") : reply;

    /// <summary>A node that does not know its own host leaves it empty.</summary>
    private static NodeAddress AddressOf(string host, int port, NodeAddress sender) =>
        new(host is "" or "?" ? sender.Host : host.Trim('[', ']'), port);

    private NodeAddress OwnerOf(KeyCommand command) => _owners[HashSlot.Of(command.Words[command.KeyAt].Span)];

    /// <summary>Returns null if the reply is final.</summary>
    private Attempt? Redirect(Attempt attempt, KeyCommand command, RespReply reply)
    {
        if (CodeOf(reply) == "TRYAGAIN")
            return new(attempt.Index, OwnerOf(command), IsAsking: false);
        if (_guide is null || !reply.IsError
            || reply.Text.Split(' ') is not [("MOVED" or "ASK") and var code, _, var to]
            || to.LastIndexOf(':') is not (>= 0 and var colon)
            || !ushort.TryParse(to.AsSpan(colon + 1), CultureInfo.InvariantCulture, out var port))
            return null;
        var node = AddressOf(to[..colon], port, attempt.Node);
        if (code == "MOVED")
            _owners[HashSlot.Of(command.Words[command.KeyAt].Span)] = node;
        Moves++;
        return new(attempt.Index, node, IsAsking: code == "ASK");
    }

    private Link LinkTo(NodeAddress node) => _links.GetValueOrDefault(node) ?? (_links[node] = new Link(node, access));

    private sealed record Attempt(int Index, NodeAddress Node, bool IsAsking);

    private sealed class Link(NodeAddress address, SourceAccess access) : IDisposable
    {
        private SourceConnection? _connection;
        private ulong _selected;

        public async Task<List<RespReply>> SendAsync(ulong? database, KvBytes[][] commands, CancellationToken stop)
        {
            _connection ??= await SourceConnection.OpenAsync(address, access, stop);
            if (database is { } wanted && wanted != _selected)
            {
                var reply = Checked((await _connection.PipelineAsync([["SELECT", $"{wanted}"]], stop))[0]);
                _selected = !reply.IsError ? wanted
                    : throw new BackupException($"the target {address} refused database {wanted}: {reply.Text}");
            }
            return await _connection.PipelineAsync(commands, stop);
        }

        public void Dispose() => _connection?.Dispose();
    }
}
