using ShardStore.Cli.Tools.Bench;

namespace ShardStore.Cli.Tests.Bench;

public sealed class BenchWorkerTests
{
    /// <summary>The loop asks again at the time it is told, without a look at the clock: the same time again, and it
    /// would ask for ever.</summary>
    [Fact]
    public void Who_has_nothing_to_send_now_is_to_ask_later()
    {
        using var run = new BenchRun(new BenchOptions { Endpoints = ["127.0.0.1:1"], RatePerSecond = 70 }, trace: null);
        var idle = 0;
        for (var number = 1; number < 50; number++)
        {
            var batch = new List<BenchOperation>();
            // A fraction of a tick before the worker's first operation is due.
            var now = run.TimestampAt(number / 70.0);
            var again = new BenchWorker(run, number).Gather(batch, now);
            idle += batch.Count == 0 ? 1 : 0;
            Assert.True(batch.Count > 0 || again > now, $"worker {number}");
        }
        Assert.True(idle > 0, "every worker had something to send");
    }
}
