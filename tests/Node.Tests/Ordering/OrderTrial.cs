using System.Collections.Concurrent;
using System.Threading.Channels;
using ShardStore.Node.Ordering;
using ShardStore.Node.Replication;
using ShardStore.Node.Transport;

namespace ShardStore.Node.Tests.Ordering;

/// <summary>Nodes that order commands together, in this process and on its disk. The network is a queue for each
/// direction, which can be cut.</summary>
internal sealed class OrderTrial : IAsyncDisposable
{
    private const int ElectionMs = 300;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-order-").FullName;
    private readonly ConcurrentDictionary<(int From, int To), Channel<byte[]>> _lines = new();
    private readonly ConcurrentDictionary<(int From, int To), bool> _cut = new();
    private readonly ConcurrentDictionary<int, Member> _members = new();
    private readonly int _founders;

    public OrderTrial(int founders, int others = 0)
    {
        _founders = founders;
        for (var node = 1; node <= founders + others; node++)
            Start(node);
    }

    public Member this[int node] => _members[node];

    /// <summary>Stays connected, and neither hears nor says anything, as a process that is paused; 0: none.</summary>
    public int Silent { get; set; }

    /// <summary>Whoever sends a part that is so large says nothing after it.</summary>
    public int SilentAfterBytes { get; set; } = int.MaxValue;

    public IEnumerable<int> Nodes => _members.Keys.Order();

    public void Start(int node)
    {
        var streams = new PeerStreams((to, bytes) => Send(node, to, bytes));
        _members[node] = new Member(node, streams, new OrderSettings
        {
            Directory = Path.Combine(_folder, $"{node}"),
            Streams = streams,
            FoundingNodes = node <= _founders ? _founders : 0,
            ElectionMs = ElectionMs,
            HeartbeatMs = ElectionMs / 10,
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
        if (_cut.GetValueOrDefault((from, to)) || !_members.ContainsKey(to))
            return false;
        if (from == Silent || to == Silent)
            return true;
        if (bytes.Length >= SilentAfterBytes)
            Silent = from;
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

        public Member(int node, PeerStreams streams, OrderSettings settings)
        {
            (Node, Streams) = (node, streams);
            Group = new OrderGroup(node, settings, AmpleSpace.Instance, this);
            Group.Start(_ => Task.CompletedTask);
        }

        public int Node { get; }
        public PeerStreams Streams { get; }
        public OrderGroup Group { get; }
        public IReadOnlyCollection<string> Applied => _applied;

        public async Task DecideAsync(string command)
        {
            using var limit = new CancellationTokenSource(s_patience);
            await Group.ReplicateAsync(System.Text.Encoding.ASCII.GetBytes(command), limit.Token);
        }

        public ValueTask DisposeAsync() => new(Group.DisposeAsync().AsTask().WaitAsync(s_patience));

        public Task SettleAsync(CancellationToken token) => Task.CompletedTask;

        public Task FetchAsync(ulong position, CancellationToken token) => Task.CompletedTask;

        public Task ApplyAsync(ulong position, byte[] command, CancellationToken token)
        {
            _applied.Enqueue(System.Text.Encoding.ASCII.GetString(command));
            return Task.CompletedTask;
        }
    }
}
