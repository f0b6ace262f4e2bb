using ShardStore.Resp;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>Reads of many keys at once, as of a page or a feature vector: the key that was drawn and those behind it in
/// its slot. Such a read costs a node what it looks up, where that of one key costs mostly the waking of a thread.
/// </summary>
internal sealed class MultiKeyGet(SlotKeys keys, int count)
{
    public void Write(long first, RespWriter output)
    {
        Span<byte> name = stackalloc byte[BenchRun.KeyBytesMax];
        output.WriteArrayHeader(1 + count);
        output.WriteBulk("MGET"u8);
        for (var i = 0; i < count; i++)
            output.WriteBulk(name[..keys.Format(keys.NextInSlot(first, i), name)]);
    }
}
