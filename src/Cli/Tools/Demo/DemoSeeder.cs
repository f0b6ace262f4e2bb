using ShardStore.Cli.Tools.Bench;
using ShardStore.Resp;

namespace ShardStore.Cli.Tools.Demo;

/// <summary>Sets every key of the demo's pages, before its load begins.</summary>
internal sealed class DemoSeeder(DemoLoad load) : IBenchCommands
{
    private const int BatchPages = 4;
    private readonly BenchTally _tally = new();
    private int _pagesFailed;
    private int _nextPage;

    /// <exception cref="IOException">A page could not be set.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        await BenchLoop.RunAsync([this], load.TargetOf(_tally), stop);
        if (_pagesFailed > 0)
        {
            throw new IOException($"{_pagesFailed} of the demo's {load.Keys.PageCount} pages could not be set: "
                + string.Join(", ", _tally.ErrorsByText.Keys));
        }
    }

    public long Gather(List<BenchOperation> batch, long now)
    {
        for (; batch.Count < BatchPages && _nextPage < load.Keys.PageCount; _nextPage++)
            batch.Add(new BenchOperation(_nextPage, true, now, 0));
        return IBenchCommands.Never;
    }

    public int SlotOf(long key) => load.Keys.SlotOf(key);

    public void Write(in BenchOperation operation, RespWriter output) => load.Keys.WriteSeed(operation.Key, output);

    public void OnDone(in BenchOperation operation, in BenchReply reply, long micros) => _tally.Writes.Record(micros);

    /// <summary>A page that may have been set is still one that is not known to be.</summary>
    public void OnFailed(in BenchOperation operation, bool mayHaveRun) => _pagesFailed++;
}
