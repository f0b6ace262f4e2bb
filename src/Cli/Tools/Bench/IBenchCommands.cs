using ShardStore.Client;
using ShardStore.Resp;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>What one connection of a load asks, and what is done with the outcomes. One thread calls all of it.
/// </summary>
internal interface IBenchCommands
{
    /// <summary>What <see cref="Gather"/> says when nothing will be due any more.</summary>
    const long Never = long.MaxValue;

    /// <summary>The node that receives every command, or null if each goes to the owner of its key.</summary>
    NodeAddress? Endpoint => null;

    /// <summary>Adds what is due by now, which is sent at once; the next call comes when all of it has an outcome.
    /// When nothing is due, returns when to ask again. Times are ticks of Stopwatch.</summary>
    long Gather(List<BenchOperation> batch, long now);

    int SlotOf(long key);

    void Write(in BenchOperation operation, RespWriter output);

    void OnDone(in BenchOperation operation, in BenchReply reply, long micros);

    void OnFailed(in BenchOperation operation, bool mayHaveRun);
}
