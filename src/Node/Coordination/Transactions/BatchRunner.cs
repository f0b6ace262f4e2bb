using System.Diagnostics;
using System.Runtime.ExceptionServices;
using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Coordination.Transactions;

/// <summary>Decides where and how the runs of a batch are executed. The first runs of an attempt are discarded when
/// they lack records. If that does not end, a <see cref="WaitingRun"/> takes over. Each of those may wait several times
/// as often as the one before, so even a chain of dependent reads takes few runs. Owned by the loop.</summary>
/// <param name="coordinator">Counts the runs.</param>
/// <param name="requests">The members of the batch.</param>
/// <param name="done">Is also called when a run waits for records.</param>
internal sealed class BatchRunner(
    TransactionCoordinator coordinator, List<ClientRequest> requests, Action<TransactionRun, RunStatus> done)
{
    private const int DiscardedRunsMax = 6;

    /// <summary>A discarded run counts once more for each multiple of this many records that it has read.</summary>
    private const int ReadsPerRun = 2_000;

    private const int FirstWaitsMax = 32;
    private const int WaitsGrowth = 4;
    private const int WaitingRunsMax = 32;

    private readonly IShardLoop _loop = coordinator.Loop;
    private FetchedRecords _records = null!;
    private TransactionRun _run = null!;
    private WaitingRun? _waiting;
    private int _discardedRuns;
    private int _waitsMax;

    public ScriptBudget Budget { get; private set; } = ScriptBudget.Short;

    /// <summary>A run has begun, and continues with the next <see cref="Execute"/>.</summary>
    public bool IsWaiting => _waiting is not null;

    /// <summary>How long the runs of this attempt have taken in the background, without their fetches.</summary>
    public long BusyMicros { get; private set; }

    public void BeginAttempt(FetchedRecords records) =>
        (_records, _discardedRuns, _waitsMax, BusyMicros) = (records, 0, FirstWaitsMax, 0);

    public void RaiseBudget() => Budget = Budget == ScriptBudget.Short ? ScriptBudget.Medium : ScriptBudget.Full;

    public void Execute(long id, long timeMs)
    {
        if (_waiting is null)
        {
            coordinator.RunCount++;
            if (_discardedRuns >= DiscardedRunsMax && coordinator.WaitingRuns < WaitingRunsMax)
                BeginWaitingRun(timeMs);
            _run = new TransactionRun(_records, id, coordinator.Events.Kinds)
            {
                TryFetch = _waiting is null ? null : _waiting.TryFetch,
            };
        }
        if (_waiting is not null)
            RunInBackground(_waiting.Continue, OnStopped);
        else if (Budget != ScriptBudget.Short)
            RunInBackground(() => Run(timeMs, () => _loop.NowMicros), OnStopped);
        else
            OnStopped(Measure(() => Run(timeMs, () => _loop.NowMicros)));
    }

    /// <summary>Ends the run that is waiting. Nothing else may use the requests until it has ended.</summary>
    public void Cancel(Action then)
    {
        _waiting!.IsCancelled = true;
        RunInBackground(_waiting.Continue, _ => then());
    }

    private void BeginWaitingRun(long timeMs)
    {
        if (Budget == ScriptBudget.Short)
            RaiseBudget();
        coordinator.WaitingRuns++;
        _waiting = new WaitingRun(run => Run(timeMs, () => run.NowMicros), _waitsMax, () => _loop.NowMicros);
    }

    private void OnStopped(RunStatus? status)
    {
        if (status == RunStatus.NeedsRecords)
        {
            _discardedRuns += 1 + (_records.ReadCount / ReadsPerRun);
            if (_run.TryFetch is not null)
                _waitsMax = (int)Math.Min(int.MaxValue, (long)WaitsGrowth * _waitsMax);
            if (_run.IsCutShort && requests is [{ Script: not null }])
                RaiseBudget();
        }
        done(_run, status ?? RunStatus.NeedsRecords);
    }

    private void RunInBackground(Func<RunStatus?> work, Action<RunStatus?> then)
    {
        RunStatus? status = null;
        var (startMicros, longCall) = (_loop.NowMicros, Budget == ScriptBudget.Full ? requests[0].Script : null);
        BackgroundRunner runner = longCall is null ? _loop.Background.RunLargeRead : _loop.Background.RunLong;
        longCall?.SetRunning(true);
        runner(() => status = Measure(work), failure =>
        {
            if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            longCall?.SetRunning(false);
            BusyMicros += _loop.NowMicros - startMicros;
            if (status is not null && _waiting is not null)
                (_waiting, coordinator.WaitingRuns) = (null, coordinator.WaitingRuns - 1);
            then(status);
        });
    }

    /// <summary>May run in the background.</summary>
    private RunStatus? Measure(Func<RunStatus?> work)
    {
        var started = Stopwatch.GetTimestamp();
        var status = work();
        var ticks = (Stopwatch.GetTimestamp() - started) / requests.Count;
        requests.ForEach(request => request.CpuTicks += ticks);
        return status;
    }

    private RunStatus Run(long timeMs, Func<long> nowMicros) => _run.Run(requests, new ScriptAttempt
    {
        Index = 0,
        TimeMs = timeMs,
        Budget = Budget,
        NowMicros = nowMicros,
        EntryBytesMax = ClientRequest.BytesMax,
        Quotas = _loop.Admission.Quotas,
    });
}
