using System.Collections.Concurrent;
using System.Net;
using System.Text;

namespace ShardStore.Tests.Fakes;

/// <summary>Takes metrics and traces by OTLP over HTTP, as a collector does, and reads of the protobuf as much as tests
/// ask for.</summary>
internal sealed class OtlpReceiver : IAsyncDisposable
{
    private readonly HttpListener _listener = new();
    private readonly ConcurrentDictionary<string, string> _resource = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _work;
    private volatile HashSet<string> _latest = [];

    private const int NameOfMetric = 1;
    private const int NameOfSpan = 5;

    /// <param name="path">Below which each signal has its own.</param>
    public OtlpReceiver(string path)
    {
        Url = $"http://127.0.0.1:{Ports.Free(1)[0]}{path}";
        _listener.Prefixes.Add(Url + "/v1/");
        _listener.Start();
        _work = TakeAsync();
    }

    public string Url { get; }

    /// <summary>So many requests are refused from now on.</summary>
    public int Refusals { get; set; }

    /// <summary>Of metrics and spans.</summary>
    public ConcurrentDictionary<string, byte> Names { get; } = [];

    public ConcurrentDictionary<string, byte> Headers { get; } = [];

    public IReadOnlyDictionary<string, string> Resource => _resource;

    /// <summary>All of the last message that had gauges.</summary>
    public IReadOnlySet<string> LatestGauges => _latest;

    public async ValueTask DisposeAsync()
    {
        // A listener that stops may overlook a wait that begins in the same moment.
        await _stop.CancelAsync();
        _listener.Stop();
        await _work;
        _listener.Close();
        _stop.Dispose();
    }

    private async Task TakeAsync()
    {
        while (_listener.IsListening)
        {
            HttpListenerContext http;
            try
            {
                http = await _listener.GetContextAsync().WaitAsync(_stop.Token);
            }
            catch (Exception stopped) when (_stop.IsCancellationRequested
                && stopped is OperationCanceledException or HttpListenerException or InvalidOperationException)
            {
                return;
            }
            using var body = new MemoryStream();
            await http.Request.InputStream.CopyToAsync(body).WaitAsync(_stop.Token);
            http.Response.StatusCode = Refusals > 0 ? 503 : 200;
            if (Refusals > 0)
                Refusals--;
            else
                Read(body.ToArray(), http.Request.Url!.AbsolutePath.EndsWith("/metrics") ? NameOfMetric : NameOfSpan);
            Headers.TryAdd(http.Request.Headers["X-Tenant"] ?? "", 0);
            http.Response.Close();
        }
    }

    /// <summary>The requests of both signals are alike: of each resource the attributes and, by scope, what it has.
    /// </summary>
    private void Read(byte[] message, int nameField)
    {
        var gauges = new HashSet<string>();
        foreach (var told in Fields(message, 1))
        {
            foreach (var attribute in Fields(told, 1).SelectMany(resource => Fields(resource, 1)))
                _resource[Text(attribute, 1)] = Fields(attribute, 2).Select(value => Text(value, 1)).First();
            foreach (var item in Fields(told, 2).SelectMany(scope => Fields(scope, 2)))
            {
                Names.TryAdd(Text(item, nameField), 0);
                if (nameField == NameOfMetric && Fields(item, 5).Any())
                    gauges.Add(Text(item, nameField));
            }
        }
        if (gauges.Count > 0)
            _latest = gauges;
    }

    private static string Text(byte[] message, int field) =>
        Fields(message, field).Select(Encoding.UTF8.GetString).FirstOrDefault("");

    /// <summary>Those with a length, which messages and texts are.</summary>
    private static IEnumerable<byte[]> Fields(byte[] message, int field)
    {
        for (var at = 0; at < message.Length;)
        {
            var tag = Number(message, ref at);
            var start = at;
            switch (tag & 7)
            {
                case 0: Number(message, ref at); break;
                case 1: at += 8; break;
                case 5: at += 4; break;
                default:
                    var length = Number(message, ref at);
                    start = at;
                    at += length;
                    if (tag >> 3 == field)
                        yield return message[start..at];
                    break;
            }
        }
    }

    private static int Number(byte[] message, ref int at)
    {
        var (number, shift) = (0L, 0);
        do
        {
            number |= (long)(message[at] & 0x7F) << shift;
            shift += 7;
        }
        while ((message[at++] & 0x80) != 0);
        return (int)number;
    }
}
