using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Threading.Channels;
using DotNext.Net.Cluster.Consensus.Raft;
using ShardStore.Node.Control.Consensus;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Tests.Nodes;

namespace ShardStore.Node.Tests.Ordering;

/// <summary>Nodes that order commands together, in this process and on its disk. The network is a queue for each
/// direction, which can be cut.</summary>
internal sealed class OrderTrial : IAsyncDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    private readonly string _folder = LiveCluster.NewFolder(onDisk: false);
    private readonly ConcurrentDictionary<(int From, int To), Channel<byte[]>> _lines = new();
    private readonly ConcurrentDictionary<(int From, int To), bool> _cut = new();
    private readonly ConcurrentDictionary<int, Member> _members = new();
    private readonly int _founders;
    private readonly int _electionMs;

    public OrderTrial(int founders, int others = 0, int electionMs = 300)
    {
        (_founders, _electionMs) = (founders, electionMs);
        for (var node = 1; node <= founders + others; node++)
            Start(node);
    }

    public Member this[int node] => _members[node];

    /// <summary>These stay connected, and neither hear nor say anything, like a process that is paused.</summary>
    public ImmutableHashSet<int> Silent { get; set; } = [];

    /// <summary>Whoever sends a part that is so large says nothing after it.</summary>
    public int SilentAfterBytes { get; set; } = int.MaxValue;

    /// <summary>While this is true, no node can reach another.</summary>
    public Func<bool> IsDropped { get; set; } = () => false;

    public IEnumerable<int> Nodes => _members.Keys.Order();

    public string DirectoryOf(int node) => Path.Combine(_folder, $"{node}");

    public void Start(int node)
    {
        var streams = new PeerStreams((to, bytes) => Send(node, to, bytes));
        _members[node] = new Member(node, streams, new OrderSettings
        {
            Directory = DirectoryOf(node),
            Streams = streams,
            FoundingNodes = node <= _founders ? _founders : 0,
            ElectionMs = _electionMs,
            HeartbeatMs = _electionMs / 10,
        });
    }

    public async Task StopAsync(int node)
    {
        _members.Remove(node, out var member);
        await member!.DisposeAsync();
        foreach (var other in _members.Values)
            other.Streams.OnPeerDown(node);
    }

    /// <summary>Nothing gets from or to that node until it is healed.</summary>
    public void Cut(int node, bool isCut)
    {
        foreach (var other in _members.Keys.Where(other => other != node))
        {
            _cut[(node, other)] = _cut[(other, node)] = isCut;
            _members[other].Streams.OnPeerDown(node);
            _members[node].Streams.OnPeerDown(other);
        }
    }

    public async Task<Member> LeaderAsync(int butNot = 0)
    {
        Member? leader = null;
        await UntilAsync(() => (leader = _members.Values.FirstOrDefault(
            member => member.Node != butNot && member.Group.IsLeading)) is not null, "nobody leads");
        return leader!;
    }

    /// <summary>Proposes the command to whichever node leads, again if that node loses its leadership.</summary>
    public async Task DecideAsync(string command)
    {
        var deciding = Task.CompletedTask;
        for (var attempt = 0; attempt < 10; attempt++)
        {
            deciding = (await LeaderAsync()).DecideAsync(command);
            await Task.WhenAny(deciding);
            if (deciding.Exception?.InnerException is not NotLeaderException)
                break;
        }
        await deciding;
    }

    /// <summary>Asks again until it succeeds, as a controller does: a busy machine may be too slow at first.</summary>
    public Task AddVoterAsync(int node) => UntilAsync(
        () =>
        {
            _members.Values.FirstOrDefault(member => member.Group.IsLeading)?.Group.Add(node);
            return _members.Values.All(member => member.Node > node || member.Group.Voters.Contains(node));
        },
        $"node {node} has no vote");

    public static async Task UntilAsync(Func<bool> isSo, string otherwise)
    {
        var deadline = Environment.TickCount64 + (long)s_patience.TotalMilliseconds;
        while (!isSo())
        {
            Assert.True(Environment.TickCount64 < deadline, otherwise);
            await Task.Delay(10);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var member in _members.Values)
            await member.DisposeAsync();
        foreach (var line in _lines.Values)
            line.Writer.Complete();
        Directory.Delete(_folder, recursive: true);
    }

    private bool Send(int from, int to, ReadOnlySpan<byte> bytes)
    {
        if (_cut.GetValueOrDefault((from, to)) || !_members.ContainsKey(to) || IsDropped())
            return false;
        if (Silent.Contains(from) || Silent.Contains(to))
            return true;
        if (bytes.Length >= SilentAfterBytes)
            Silent = [from];
        return _lines.GetOrAdd((from, to), Connect).Writer.TryWrite(bytes.ToArray());
    }

    private Channel<byte[]> Connect((int From, int To) line)
    {
        var queue = Channel.CreateUnbounded<byte[]>();
        _ = Task.Run(async () =>
        {
            await foreach (var bytes in queue.Reader.ReadAllAsync())
            {
                if (_members.TryGetValue(line.To, out var member))
                    member.Streams.OnBytes(line.From, bytes);
            }
        });
        return queue;
    }

    /// <summary>One node, which remembers what was decided.</summary>
    internal sealed class Member : IOrderedState, IAsyncDisposable
    {
        private readonly ConcurrentQueue<string> _applied = new();
        private int _fetchRequests;
        private ulong _position;

        public Member(int node, PeerStreams streams, OrderSettings settings)
        {
            (Node, Streams) = (node, streams);
            Group = new OrderGroup(node, settings, AmpleSpace.Instance, this);
            Group.EnableMirrors();
            Group.Start(_ => Task.CompletedTask);
        }

        public int Node { get; }
        public PeerStreams Streams { get; }
        public OrderGroup Group { get; }
        public IReadOnlyCollection<string> Applied => _applied;
        public ulong Position => Volatile.Read(ref _position);
        public int FetchRequests => Volatile.Read(ref _fetchRequests);

        /// <summary>While this is false, the state of a snapshot is still on its way.</summary>
        public bool CanFetch { get; set; } = true;

        public async Task DecideAsync(string command)
        {
            using var limit = new CancellationTokenSource(s_patience);
            await Group.ReplicateAsync(System.Text.Encoding.ASCII.GetBytes(command), limit.Token);
        }

        public ValueTask DisposeAsync() => new(Group.DisposeAsync().AsTask().WaitAsync(s_patience));

        public Task SettleAsync(CancellationToken token) => Task.CompletedTask;

        public void Request(ulong position)
        {
            Interlocked.Increment(ref _fetchRequests);
            if (CanFetch)
                Volatile.Write(ref _position, position);
        }

        public Task WaitForAsync(ulong position, CancellationToken token) => Task.CompletedTask;

        public Task ApplyAsync(ulong position, byte[] command, CancellationToken token)
        {
            _applied.Enqueue(System.Text.Encoding.ASCII.GetString(command));
            Volatile.Write(ref _position, position);
            return Task.CompletedTask;
        }
    }
}
