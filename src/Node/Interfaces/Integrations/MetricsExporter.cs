using Microsoft.Extensions.Logging;
using OpenTelemetry.Metrics;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Metrics;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>Sends this node's metrics to a receiver, once a minute unless OpenTelemetry's variable says otherwise.
/// </summary>
internal sealed class MetricsExporter : IAsyncDisposable
{
    private const int PauseMsUsual = 60_000;

    private readonly AdminContext _admin;
    private readonly ILogger _logger;

    /// <summary>Without the user and the path, which may hold a secret.</summary>
    private readonly string _receiver;
    private readonly NodeMeter _meter;
    private readonly OtlpSender _sender;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _work;
    private bool _isRefused;

    /// <summary>Begins at once.</summary>
    public MetricsExporter(AdminContext admin, OtlpTarget target, string node, ILogger logger)
    {
        (_admin, _logger) = (admin, logger);
        _receiver = $"{target.Endpoint.Scheme}://{target.Endpoint.Authority}";
        foreach (var warning in target.Warnings)
            IntegrationLog.VariableIgnored(logger, warning);
        _meter = new NodeMeter(node);
        _sender = new OtlpSender(target, _meter, node);
        _work = Task.Run(() => BackgroundLoop.RestartOnFailureAsync("OTLP export", RunAsync, logger, _stop.Token));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _sender.End();
        await _work;
        _sender.Dispose();
        _meter.Dispose();
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        // It reads OTEL_METRIC_EXPORT_INTERVAL.
        var pauseMs = new PeriodicExportingMetricReaderOptions().ExportIntervalMilliseconds ?? PauseMsUsual;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(Math.Max(1, pauseMs)));
        while (await timer.WaitForNextTickAsync(_stop.Token))
            await TellAsync();
    }

    private async Task TellAsync()
    {
        try
        {
            _meter.Show(await MetricSet.CollectAsync(_admin, _stop.Token));
            // The package waits for the receiver on the thread that it is called on.
            Note(await Task.Factory.StartNew(
                _sender.Send, _stop.Token, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            IntegrationLog.MetricsUnknown(_logger, failure.Message);
        }
    }

    /// <summary>One line when the receiver stops to answer, and one when it is back.</summary>
    private void Note(string? problem)
    {
        if (problem is not null && !_isRefused)
            IntegrationLog.MetricsNotTaken(_logger, _receiver, problem);
        else if (problem is null && _isRefused)
            IntegrationLog.MetricsTaken(_logger, _receiver);
        _isRefused = problem is not null;
    }
}
