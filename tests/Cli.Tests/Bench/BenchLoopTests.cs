using ShardStore.Cli.Tools.Bench;
using ShardStore.Resp;

namespace ShardStore.Cli.Tests.Bench;

public sealed class BenchLoopTests
{
    [Fact]
    public async Task A_worker_that_names_the_present_as_its_next_time_is_asked_again_later()
    {
        using var topology = new BenchTopology(new BenchOptions { Endpoints = [] });
        var worker = new ImpatientWorker();

        await BenchLoop.RunAsync([worker], new BenchTarget(topology, new BenchTally(), 1000), CancellationToken.None);

        Assert.InRange(worker.Times[1], worker.Times[0] + 1, long.MaxValue);
    }

    private sealed class ImpatientWorker : IBenchCommands
    {
        public List<long> Times { get; } = [];

        public long Gather(List<BenchOperation> batch, long now)
        {
            Times.Add(now);
            return Times.Count == 1 ? now : IBenchCommands.Never;
        }

        public int SlotOf(long key) => throw new NotSupportedException();

        public void Write(in BenchOperation operation, RespWriter output) => throw new NotSupportedException();

        public void OnDone(in BenchOperation operation, in BenchReply reply, long micros) =>
            throw new NotSupportedException();

        public void OnFailed(in BenchOperation operation, bool mayHaveRun) => throw new NotSupportedException();
    }
}
