using Microsoft.Extensions.Logging;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>While this node is the controller, tells somebody outside what is wrong with the cluster. Who was told of
/// what is on the cluster's record, so that the next controller tells only the rest; one that dies between the two
/// leaves a notice that is told twice.</summary>
internal sealed class AlertPublisher : IAsyncDisposable
{
    private const long FirstPauseMs = 1_000;
    private const long LongestPauseMs = 60_000;
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);

    private readonly IAdminSource _source;
    private readonly Webhook _receiver;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _work;
    private readonly NoticeLedger _conflicts = new();
    private NoticeLedger? _ledger;
    private long _pauseMs;
    private long _nextTryMs;

    /// <summary>Begins at once; owns the receiver from then on.</summary>
    public AlertPublisher(IAdminSource source, Webhook receiver, ILogger logger)
    {
        (_source, _receiver, _logger) = (source, receiver, logger);
        _work = Task.Run(RunAsync);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _work;
        _receiver.Dispose();
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await LookAsync();
            }
            catch (TimeoutException)
            {
                // The loop is stuck. Its next leader tells of it; who asks this node is told by /healthz.
                _ledger = null;
            }
            catch (Exception failure) when (!_stop.IsCancellationRequested)
            {
                IntegrationLog.AlertsFailed(_logger, failure);
            }
            catch (OperationCanceledException)
            {
                return;
            }
            await Polling.NextAsync(LookAgain, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task LookAsync()
    {
        var reading = new ClusterReading(_source, await _source.ViewAsync(_stop.Token));
        await ReportConflictAsync(reading);
        // Before its first rounds it may lead and not have heard of the others yet, who would all seem to be down.
        var round = _source.LatestRound;
        if (!reading.View.IsLeader || (round is null && !reading.RoundFailures.AreRepeated))
        {
            _ledger = null;
            return;
        }
        _ledger ??= NoticeLedger.After(reading.View.Events);
        _ledger.Update(NoticesOf(reading, round), reading.UnixMs);
        var due = _ledger.Due(reading.UnixMs);
        if (due.Count > 0 && reading.NowMs >= _nextTryMs)
            await TellAsync(reading, _ledger, due);
    }

    /// <summary>The remaining nodes of a cluster that was replaced usually cannot elect a controller, so each of them
    /// reports the conflict itself.</summary>
    private async Task ReportConflictAsync(ClusterReading reading)
    {
        var alert = AlertRules.OfConflict(reading);
        if (alert is not null && reading.View.LeaderNode != 0)
            return;
        _conflicts.Update(alert is null ? [] : [Notice.Of(alert)], reading.UnixMs);
        if (_conflicts.Due(reading.UnixMs) is { Count: > 0 } due && reading.NowMs >= _nextTryMs)
            await TellAsync(reading, _conflicts, due);
    }

    private static IEnumerable<Notice> NoticesOf(ClusterReading reading, ControllerRound? round) =>
        AlertRules.Of(reading, round).Select(alert => Notice.Of(alert) with
        {
            Done = alert is { Kind: AlertRules.MigrationStuck, Shard: { } shard }
                ? MoveNotices.OfStall(reading, shard)
                : null,
        }).Concat(MoveNotices.Of(reading));

    private async Task TellAsync(ClusterReading reading, NoticeLedger ledger, IReadOnlyList<DueNotice> due)
    {
        var options = _source.Options;
        var scheme = options.Tls.Admin ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        var dashboard = new UriBuilder(scheme, options.Announce.Host, options.AnnounceAdminPort).Uri;
        var message = AlertmanagerMessage.Of(reading.View.Map.ClusterId, dashboard, due, ledger.LeftOut);
        var problem = await _receiver.PostAsync(message.ToJson(), _stop.Token);
        Note(problem, reading.NowMs);
        if (problem is not null)
            return;
        ledger.Told(due);
        await RecordAsync(due);
    }

    private async Task RecordAsync(IReadOnlyList<DueNotice> told)
    {
        try
        {
            foreach (var (notice, endedMs) in told)
            {
                await _source.ProposeAsync(
                    RecordEvent.Of(notice.ToEvent(isResolved: endedMs is not null)), _stop.Token);
            }
        }
        catch (TimeoutException)
        {
            // This controller remembers it all the same; the next one tells the rest again.
            IntegrationLog.AlertsNotRecorded(_logger);
        }
    }

    /// <summary>One line when the receiver stops to answer, and one when it is back.</summary>
    private void Note(string? problem, long nowMs)
    {
        if (problem is null)
        {
            if (_pauseMs > 0)
                IntegrationLog.AlertsTaken(_logger, _receiver.Name);
            (_pauseMs, _nextTryMs) = (0, 0);
            return;
        }
        if (_pauseMs == 0)
            IntegrationLog.AlertsNotTaken(_logger, _receiver.Name, problem);
        _pauseMs = Math.Clamp(2 * _pauseMs, FirstPauseMs, LongestPauseMs);
        _nextTryMs = nowMs + _pauseMs;
    }
}
