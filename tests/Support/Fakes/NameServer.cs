using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ShardStore.Tests.Fakes;

/// <summary>A name server on loopback that knows what its test has told it (RFC 1035, 2782).</summary>
internal sealed class NameServer : IAsyncDisposable
{
    private const int HeaderBytes = 12;
    private const int UnknownName = 3;
    private readonly UdpClient _socket = new(new IPEndPoint(IPAddress.Loopback, 0));
    private readonly ConcurrentDictionary<(string Name, int Type), byte[][]> _records = [];
    private readonly Task _work;
    private int _asked;

    public NameServer() => _work = AnswerAsync();

    /// <summary>As it stands in an address source.</summary>
    public string Authority => _socket.Client.LocalEndPoint!.ToString()!;

    /// <summary>Takes questions and answers none.</summary>
    public bool IsSilent { get; set; }

    public int Asked => Volatile.Read(ref _asked);

    /// <summary>SRV records, the first with the highest priority.</summary>
    public void SetServices(string name, params IEnumerable<(string Host, int Port)> targets) =>
        _records[(name, 33)] = [.. targets.Select((target, index) => Service(index, target.Host, target.Port))];

    public void SetAddresses(string name, params IEnumerable<string> addresses)
    {
        var parsed = addresses.Select(IPAddress.Parse).ToLookup(address => address.AddressFamily);
        _records[(name, 1)] = [.. parsed[AddressFamily.InterNetwork].Select(address => address.GetAddressBytes())];
        _records[(name, 28)] = [.. parsed[AddressFamily.InterNetworkV6].Select(address => address.GetAddressBytes())];
    }

    public async ValueTask DisposeAsync()
    {
        _socket.Dispose();
        await _work;
    }

    private async Task AnswerAsync()
    {
        while (true)
        {
            try
            {
                var question = await _socket.ReceiveAsync();
                Interlocked.Increment(ref _asked);
                if (!IsSilent)
                    await _socket.SendAsync(AnswerTo(question.Buffer), question.RemoteEndPoint);
            }
            catch (Exception stopped) when (stopped is SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private byte[] AnswerTo(byte[] question)
    {
        var labels = new List<string>();
        var at = HeaderBytes;
        for (; question[at] > 0; at += question[at] + 1)
            labels.Add(Encoding.ASCII.GetString(question, at + 1, question[at]));
        var type = BinaryPrimitives.ReadUInt16BigEndian(question.AsSpan(at + 1));
        var name = string.Join('.', labels);
        var known = _records.GetValueOrDefault((name, type), []);
        var isUnknown = _records.Keys.All(record => record.Name != name);
        var answer = new List<byte>(question[..2]) { 0x85, (byte)(isUnknown ? 0x80 | UnknownName : 0x80) };
        answer.AddRange([0, 1, 0, (byte)known.Length, 0, 0, 0, 0]);
        answer.AddRange(question[HeaderBytes..(at + 5)]);
        foreach (var record in known)
        {
            // The name that was asked for, class IN, a minute to live.
            answer.AddRange([0xC0, HeaderBytes, .. Two(type), 0, 1, 0, 0, 0, 60, .. Two(record.Length), .. record]);
        }
        return [.. answer];
    }

    private static byte[] Service(int priority, string host, int port)
    {
        var target = host.Split('.', StringSplitOptions.RemoveEmptyEntries)
            .SelectMany(label => new[] { (byte)label.Length }.Concat(Encoding.ASCII.GetBytes(label)));
        return [.. Two(priority), 0, 0, .. Two(port), .. target, 0];
    }

    private static byte[] Two(int number) => [(byte)(number >> 8), (byte)number];
}
