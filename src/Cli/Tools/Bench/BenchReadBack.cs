using ShardStore.Resp;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>Reads back what one worker wrote. "Not readable yet" is not "lost".</summary>
internal sealed class BenchReadBack : IBenchCommands
{
    private readonly WriteLedger _ledger;
    private readonly BenchRun _run;
    private readonly BenchKeys _keys;
    private readonly List<string> _lost = [];

    public BenchReadBack(WriteLedger ledger, BenchRun run)
    {
        (_ledger, _run) = (ledger, run);
        var keys = ledger.AcknowledgedKeys();
        (_keys, KeyCount) = (new BenchKeys(keys), keys.Length);
    }

    internal long KeyCount { get; }

    internal long UnreadableCount => _keys.FailedCount;

    internal IReadOnlyCollection<string> Lost => _lost;

    public long Gather(List<BenchOperation> batch, long now) => _keys.Gather(batch, isWrite: false, now);

    public int SlotOf(long key) => _run.SlotOf(key);

    public void Write(in BenchOperation operation, RespWriter output)
    {
        Span<byte> name = stackalloc byte[BenchRun.KeyBytesMax];
        var length = _run.Keys.Format(operation.Key, name);
        output.WriteArrayHeader(2);
        output.WriteBulk("GET"u8);
        output.WriteBulk(name[..length]);
    }

    public void OnDone(in BenchOperation operation, in BenchReply reply, long micros)
    {
        if (_ledger.Check(operation.Key, reply) is { } problem)
            _lost.Add(problem);
    }

    public void OnFailed(in BenchOperation operation, bool mayHaveRun) => _keys.OnFailed(operation.Key);
}
