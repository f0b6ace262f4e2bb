using ShardStore.Resp;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>Writes one worker's part of all keys once, so that reads find them.</summary>
internal sealed class BenchFill(BenchRun run, int number) : IBenchCommands
{
    private readonly byte[] _value = new byte[run.Options.ValueBytes];
    private readonly Random _random = new(run.Options.Seed + number);
    private readonly BenchKeys _keys = new(KeysOf(run, number));

    internal long FailedCount => _keys.FailedCount;

    public long Gather(List<BenchOperation> batch, long now) => _keys.Gather(batch, isWrite: true, now);

    public int SlotOf(long key) => run.SlotOf(key);

    public void Write(in BenchOperation operation, RespWriter output)
    {
        Span<byte> name = stackalloc byte[BenchRun.KeyBytesMax];
        if (run.Options.Command is { } command)
        {
            command.Write(name[..run.Keys.Format(operation.Key, name)], _random, output);
            return;
        }
        run.Values.Fill(operation.Key, _value);
        output.WriteArrayHeader(3);
        output.WriteBulk("SET"u8);
        output.WriteBulk(name[..run.Keys.Format(operation.Key, name)]);
        output.WriteBulk(_value);
    }

    public void OnDone(in BenchOperation operation, in BenchReply reply, long micros) =>
        run.Tally.Writes.Record(micros);

    public void OnFailed(in BenchOperation operation, bool mayHaveRun) => _keys.OnFailed(operation.Key);

    private static IEnumerable<long> KeysOf(BenchRun run, int number)
    {
        for (long key = number; key < run.Keys.KeyCount; key += run.Options.Connections)
            yield return key;
    }
}
