using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nemesis;

namespace ShardStore.Cluster.Tests.Ordering;

/// <summary>At each node somebody replaces the policy again and again, each time by one with a mark of its own. A
/// change that is lost, or two controllers that both decide, leave one version with two marks.</summary>
internal sealed class PolicyWriters : IAsyncDisposable
{
    private static readonly TimeSpan s_pace = TimeSpan.FromMilliseconds(200);
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(2) };
    private readonly ConcurrentDictionary<(long Version, long Mark), bool> _seen = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly NemesisCluster _cluster;
    private readonly long[] _acknowledgedSentAt;
    private readonly Task _writing;
    private long _lastMark = 100_000_000;
    private int _acknowledged;

    public PolicyWriters(NemesisCluster cluster)
    {
        _cluster = cluster;
        _acknowledgedSentAt = new long[cluster.Count];
        _writing = Task.WhenAll(cluster.Hosts.Select(host => Task.Run(() => WriteAsync(host))));
    }

    public int Acknowledged => Volatile.Read(ref _acknowledged);

    public IEnumerable<long> VersionsWithTwoMarks =>
        _seen.Keys.CountBy(seen => seen.Version).Where(version => version.Value > 1).Select(version => version.Key);

    /// <summary>Whether that node has acknowledged a change that it was sent after the timestamp.</summary>
    public bool WroteSince(int host, long timestamp) => Volatile.Read(ref _acknowledgedSentAt[host]) > timestamp;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _writing;
        _stop.Dispose();
        _http.Dispose();
    }

    private async Task WriteAsync(int host)
    {
        var url = new Uri($"http://{_cluster.AdminOf(host)}/api/v1/policy");
        var random = new Random(host);
        while (!_stop.IsCancellationRequested)
        {
            var sentAt = Stopwatch.GetTimestamp();
            if (await TryReplaceAsync(url))
            {
                Interlocked.Increment(ref _acknowledged);
                Volatile.Write(ref _acknowledgedSentAt[host], sentAt);
            }
            // Out of step, or the same one would always come first.
            await Waiting.LastAsync(s_pace * (0.5 + random.NextDouble()));
        }
    }

    private async Task<bool> TryReplaceAsync(Uri url)
    {
        try
        {
            var (version, document) = (await _http.GetFromJsonAsync<PolicyView>(url))!;
            _seen[(version, document.GetProperty("limits").GetProperty("bytesPerSecondMax").GetInt64())] = true;
            var mark = Interlocked.Increment(ref _lastMark);
            var marked = JsonSerializer.SerializeToElement(
                new { format = 1, mode = "off", limits = new { bytesPerSecondMax = mark } });
            using var answer = await _http.PutAsJsonAsync(url, new PolicyView(version, marked));
            if (answer.IsSuccessStatusCode)
                _seen[(version + 1, mark)] = true;
            return answer.IsSuccessStatusCode;
        }
        catch (Exception silent) when (silent is HttpRequestException or TaskCanceledException or IOException)
        {
            return false;
        }
    }
}
