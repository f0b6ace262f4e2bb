using System.Diagnostics.CodeAnalysis;
using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.World;
using ShardStore.Storage.Background;

namespace ShardStore.Simulation.Nodes;

/// <summary>Background work happens at one moment, some time after it was asked for; several pieces of work may
/// overtake each other, as on a thread pool. Steps are charged to the budget of real nodes, beside clients that
/// saturate the CPU in one of every four seconds.</summary>
internal sealed class SimulatedBackground(SimulatedWorld world, SimulatedNode node, SimulatedLoop loop) : IBackground
{
    private const long StepCpuMicros = 1_000;
    private const long PollMicros = 5_000;

    private readonly CpuBudget _budget = new(cores: 1);
    private long _cpuMicros;
    private long _readMicros;

    public CancellationToken Stopping => CancellationToken.None;

    /// <summary>A test may keep the CPU saturated.</summary>
    public bool IsSaturated { get; set; }

    public bool TryAdmit(WorkPriority priority)
    {
        if (IsSaturated || ((world.NowMicros / 1_000_000) + node.Number) % 4 == 0)
            _cpuMicros += world.NowMicros - _readMicros;
        _readMicros = world.NowMicros;
        return _budget.TryAdmit(priority, world.NowMicros, _cpuMicros);
    }

    public void RunWhenSpare(WorkPriority priority, Action work, Action<Exception?> done)
    {
        if (TryAdmit(priority))
            RunNow(priority, work, done);
        else
            node.Later(PollMicros, () => RunWhenSpare(priority, work, done));
    }

    /// <summary>The step is charged, but does not wait, because a task must not outlive its node.</summary>
    public Task RunWhenSpareAsync(WorkPriority priority, Action work)
    {
        Charge(priority);
        work();
        return Task.CompletedTask;
    }

    public void RunNow(WorkPriority priority, Action work, Action<Exception?> done)
    {
        Charge(priority);
        Run(work, done);
    }

    public void Run(Action work, Action<Exception?> done) => node.Later(world.Between(50, 30_000), () =>
    {
        Exception? failure = null;
        if (node.Survives(() => failure = Try(work)))
            Report(failure, done);
    });

    /// <summary>The work may only wait for tasks that an event of the simulator completes.</summary>
    public void RunTask(Func<Task> work, Action<Exception?> done) =>
        node.Later(world.Between(50, 10_000), () => node.Survives(() => _ = AwaitAsync(work, done)));

    private void Charge(WorkPriority priority)
    {
        _cpuMicros += StepCpuMicros;
        _budget.Charge(priority, world.NowMicros, StepCpuMicros);
    }

    private void Report(Exception? failure, Action<Exception?> done) => node.Later(world.Between(10, 5_000), () =>
    {
        loop.Mailbox.Post(() => done(failure));
        loop.Wake();
    });

    private async Task AwaitAsync(Func<Task> work, Action<Exception?> done)
    {
        var task = work();
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var failure = task.IsCanceled ? new OperationCanceledException() : task.Exception?.InnerException;
        if (failure is null or OperationCanceledException || node.Disk.IsCut || DiskDamage.Explains(failure))
            Report(failure, done);
        else
            world.Events.After(0, () => SimulatedWorld.Fail($"a task of node {node.Number} has failed: {failure}"));
    }

    [SuppressMessage("Design", "CA1031", Justification = "Whatever ended the work is handed to its owner.")]
    private Exception? Try(Action work)
    {
        try
        {
            work();
            return null;
        }
        catch (Exception caught)
        {
            world.Note($"node {node.Number}: background work failed: {caught.Message}");
            if (node.Disk.Damage.IsPresent && DiskDamage.Explains(caught))
                world.Counters.Count("damage: work in the background failed and is tried again");
            return caught;
        }
    }
}
