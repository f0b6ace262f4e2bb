using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;

namespace ShardStore.Scenarios.Peaks;

/// <summary>Sends the customers' requests on a schedule, whether or not earlier ones have been answered, and follows
/// redirects. A request that fails, or is not sent because its connection is a second behind, counts as late.</summary>
internal sealed class CustomerLoad(Customers customers, int firstPort, int seed) : IDisposable
{
    private const double LateSeconds = 0.1;
    private const double PatienceSeconds = 1;
    private const int TickMs = 5;

    private readonly Random _random = new(seed);
    private readonly Dictionary<(int Customer, int Port), Link> _links = [];
    private readonly int[] _ports = [.. Customers.All.Select(_ => firstPort)];
    private readonly double[] _owed = [.. Customers.All.Select(customer => (double)customer / Customers.Count)];
    private readonly Dictionary<long, (int Due, int InTime)> _seconds = [];
    private readonly byte[] _buffer = new byte[1 << 16];

    /// <summary>The requests that were due in a second of Unix time, and how many of them were late.</summary>
    public (int Due, int Late) In(long second) =>
        _seconds.TryGetValue(second, out var counts) ? (counts.Due, counts.Due - counts.InTime) : default;

    /// <param name="untilS">A Unix time.</param>
    /// <param name="rateOf">A customer's requests per second at a Unix time.</param>
    /// <param name="stop">Ends it early.</param>
    public Task RunAsync(double untilS, Func<int, double, double> rateOf, CancellationToken stop) => Task.Run(() =>
    {
        for (double lastS = Run.UnixSeconds, nowS = lastS; nowS < untilS; (lastS, nowS) = (nowS, Run.UnixSeconds))
        {
            foreach (var customer in Customers.All)
            {
                for (_owed[customer] += rateOf(customer, nowS) * (nowS - lastS); _owed[customer] >= 1;)
                {
                    _owed[customer]--;
                    Count(nowS, due: 1, inTime: 0);
                    Send(customer, nowS, customers.NextRequest(customer, _random));
                }
            }
            foreach (var link in _links.Values)
                link.Flush();
            if (stop.WaitHandle.WaitOne(TickMs))
                return;
            foreach (var ((customer, _), link) in _links.Where(each => each.Value.Waiting.Count > 0).ToArray())
                Receive(customer, link);
        }
    }, stop);

    public void Dispose()
    {
        foreach (var link in _links.Values)
            link.Socket.Dispose();
    }

    private void Count(double dueS, int due, int inTime)
    {
        var counts = _seconds.GetValueOrDefault((long)dueS);
        _seconds[(long)dueS] = (counts.Due + due, counts.InTime + inTime);
    }

    private void Send(int customer, double dueS, byte[] request)
    {
        if (!_links.TryGetValue((customer, _ports[customer]), out var link))
            _links[(customer, _ports[customer])] = link = new Link(_ports[customer]);
        if (link.Waiting.TryPeek(out var oldest) && dueS - oldest.DueS >= PatienceSeconds)
            return;
        link.Waiting.Enqueue((dueS, request));
        link.Unsent.AddRange(request);
    }

    /// <summary>Every reply has one line.</summary>
    private void Receive(int customer, Link link)
    {
        var length = link.Socket.Receive(_buffer, SocketFlags.None, out var error);
        if (error == SocketError.WouldBlock)
            return;
        if (length == 0)
            throw new IOException($"a node closed a client's connection: {error}");
        var lines = (link.Unread + Encoding.ASCII.GetString(_buffer, 0, length)).Split("\r\n");
        link.Unread = lines[^1];
        foreach (var line in lines[..^1])
        {
            var (dueS, request) = link.Waiting.Dequeue();
            if (line.StartsWith("-MOVED", StringComparison.Ordinal))
            {
                _ports[customer] = IPEndPoint.Parse(line.Split(' ')[^1]).Port;
                Send(customer, dueS, request);
            }
            else if (line[0] != '-' && Run.UnixSeconds - dueS <= LateSeconds)
            {
                Count(dueS, due: 0, inTime: 1);
            }
        }
    }

    private sealed class Link
    {
        public Link(int port)
        {
            Socket.Connect(IPAddress.Loopback, port);
            Socket.Blocking = false;
        }

        public Socket Socket { get; } = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        public Queue<(double DueS, byte[] Request)> Waiting { get; } = [];
        public List<byte> Unsent { get; } = [];
        public string Unread { get; set; } = "";

        public void Flush()
        {
            if (Unsent.Count > 0)
                Unsent.RemoveRange(0, Socket.Send(CollectionsMarshal.AsSpan(Unsent), SocketFlags.None, out _));
        }
    }
}
