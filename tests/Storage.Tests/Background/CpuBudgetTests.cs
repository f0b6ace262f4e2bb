using ShardStore.Storage.Background;
using Xunit;

namespace ShardStore.Storage.Tests.Background;

public sealed class CpuBudgetTests
{
    private const double Cores = 0.3;
    private const long StepMicros = 1_000;

    private readonly CpuBudget _budget = new(Cores);
    private long _nowMicros;
    private double _cpuMicros;

    [Theory]
    [InlineData(0, 0.75)]
    [InlineData(0.6, 0.15)]
    [InlineData(0.95, 0.05)]
    public void A_copy_gets_what_the_clients_leave_and_never_starves(double clients, double expected) =>
        Assert.Equal(expected, Run(seconds: 20, clients, WorkPriority.Copy)[0], tolerance: 0.01);

    [Fact]
    public void Upkeep_has_only_its_least_share_beside_a_copy()
    {
        double[] shares = Run(seconds: 20, clients: 0.6, WorkPriority.Upkeep, WorkPriority.Copy);
        Assert.Equal(0.01, shares[0], tolerance: 0.005);
        Assert.Equal(0.14, shares[1], tolerance: 0.01);
    }

    [Fact]
    public void Work_yields_at_once_when_clients_arrive_and_resumes_soon_after_they_leave()
    {
        Run(seconds: 5, clients: 0, WorkPriority.Copy);
        Assert.InRange(Run(seconds: 0.05, clients: 0.9, WorkPriority.Copy)[0], 0, 0.07);
        Run(seconds: 60, clients: 1, WorkPriority.Copy);
        Assert.InRange(Run(seconds: 1, clients: 0, WorkPriority.Copy)[0], 0.53, 0.75);
    }

    [Fact]
    public void A_thread_that_sleeps_for_the_owed_time_misses_no_spare_CPU()
    {
        const long BurstMicros = 30_000;
        _budget.HasSpare(WorkPriority.Copy, nowMicros: 0, processCpuMicros: 0);
        Assert.False(_budget.HasSpare(WorkPriority.Copy, BurstMicros, BurstMicros));

        long wakeMicros = BurstMicros + _budget.OwedMicros;

        Assert.False(_budget.HasSpare(WorkPriority.Copy, wakeMicros - 10, BurstMicros));
        Assert.True(_budget.HasSpare(WorkPriority.Copy, wakeMicros + 10, BurstMicros));
    }

    [Fact]
    public void An_idle_time_saves_no_burst()
    {
        Run(seconds: 60, clients: 0);
        Assert.InRange(Run(seconds: 0.5, clients: 0.6, WorkPriority.Copy)[0], 0.12, 0.19);
    }

    [Fact]
    public async Task The_pool_runs_a_job_to_its_end_and_returns_the_failure_of_a_single_step()
    {
        int steps = 0;
        TaskCompletionSource ended = new();
        BackgroundPool.Shared.Queue(WorkPriority.Upkeep, () => ++steps < 10 || !ended.TrySetResult());
        await ended.Task;
        Assert.Equal(10, steps);
        await Assert.ThrowsAsync<IOException>(
            () => BackgroundPool.Shared.RunAsync(WorkPriority.Copy, () => throw new IOException()));
    }

    /// <summary>Returns the share of the CPU that each kind of work has received.</summary>
    private double[] Run(double seconds, double clients, params WorkPriority[] work)
    {
        double[] shares = new double[work.Length];
        for (long end = _nowMicros + (long)(seconds * 1e6); _nowMicros < end;)
        {
            _nowMicros += 1_000;
            _cpuMicros += 1_000 * clients * Cores;
            foreach (var (at, priority) in work.Index())
            {
                if (!_budget.TryAdmit(priority, _nowMicros, (long)_cpuMicros))
                    continue;
                _cpuMicros += StepMicros;
                _budget.Charge(priority, _nowMicros, StepMicros);
                shares[at] += StepMicros / (seconds * 1e6 * Cores);
            }
        }
        return shares;
    }
}
