using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Surroundings;

/// <summary>Takes alerts by HTTP as a pager's gateway does.</summary>
internal sealed class WebhookReceiver : IAsyncDisposable
{
    private const string Path = "/hook/";
    private readonly HttpListener _listener = new();
    private readonly ConcurrentQueue<HeardAlert> _heard = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _work;
    private int _refusals;

    /// <param name="token">What who calls must bring.</param>
    /// <param name="refusals">So many messages are refused first.</param>
    public WebhookReceiver(string token, int refusals)
    {
        _refusals = refusals;
        var root = $"http://127.0.0.1:{Ports.Free(1)[0]}";
        Url = root + Path;
        _listener.Prefixes.Add(Url);
        _listener.Start();
        _work = TakeAsync(token);
    }

    public string Url { get; }

    /// <summary>In the order in which they came.</summary>
    public IReadOnlyList<HeardAlert> Heard => [.. _heard];

    /// <summary>Messages that are yet to be refused.</summary>
    public int Refusals => Volatile.Read(ref _refusals);

    public async ValueTask DisposeAsync()
    {
        // A listener that stops may overlook a wait that begins in the same moment.
        await _stop.CancelAsync();
        _listener.Stop();
        await _work;
        _listener.Close();
        _stop.Dispose();
    }

    private async Task TakeAsync(string token)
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
            using var body = await JsonDocument.ParseAsync(http.Request.InputStream).WaitAsync(_stop.Token);
            var isKnown = http.Request.Headers["Authorization"] == $"Bearer {token}";
            http.Response.StatusCode = !isKnown ? 401 : Interlocked.Decrement(ref _refusals) >= 0 ? 503 : 200;
            if (http.Response.StatusCode == 200)
            {
                foreach (var alert in body.RootElement.GetProperty("alerts").EnumerateArray())
                    _heard.Enqueue(HeardAlert.Of(alert));
            }
            http.Response.Close();
        }
    }
}

/// <summary>What a test asks of an alert.</summary>
internal sealed record HeardAlert(string Name, string Status, string? Node, string Summary)
{
    public static HeardAlert Of(JsonElement alert)
    {
        var labels = alert.GetProperty("labels");
        return new HeardAlert(
            labels.GetProperty("alertname").GetString()!, alert.GetProperty("status").GetString()!,
            labels.TryGetProperty("node", out var node) ? node.GetString() : null,
            alert.GetProperty("annotations").GetProperty("summary").GetString()!);
    }
}
