using System.Globalization;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Clients;

/// <summary>redis-cli, started for each command as scripts do.</summary>
internal sealed class RedisCliLoad : IClientLoad
{
    public const string Program = OutsidePrograms.RedisCli;
    private const int Keys = 16;

    /// <summary>Limits the request rate, which leaves the processor to the nodes.</summary>
    private const int PauseMs = 50;
    private readonly string[] _options;
    private readonly string _prefix;
    private readonly LoadTally _tally = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _working;

    public RedisCliLoad(ClientPlace place)
    {
        _prefix = $"{place.Prefix}:cli";
        _options = place.Certificates is { } folder
            ?
            [
                "-c", "-p", $"{place.Port}", "--tls", "--cacert", Path.Combine(folder, "ca.crt"),
                "--cert", Path.Combine(folder, "client.crt"), "--key", Path.Combine(folder, "client.key"),
                "--no-auth-warning", "--user", ClientPlace.User, "-a", ClientPlace.Password,
            ]
            : ["-c", "-p", $"{place.Port}"];
        _working = WorkAsync();
    }

    public Task<LoadReport> ReportAsync() => Task.FromResult(_tally.Report);

    public async Task<LoadReport> StopAsync()
    {
        await _stop.CancelAsync();
        await _working;
        return _tally.Report;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task WorkAsync()
    {
        for (var turn = 0; !_stop.IsCancellationRequested; turn++)
        {
            var counter = $"{_prefix}:{turn % Keys}";
            var run = await ToolProcess.RunAsync(Program, [.. _options, "incr", counter]);
            var said = (run.Output + run.Errors).Trim();
            if (long.TryParse(said, NumberStyles.None, CultureInfo.InvariantCulture, out var count))
                _tally.OnCounted(counter, count);
            else
                _tally.OnError(said);
            await Task.Delay(PauseMs);
        }
    }
}
