using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Executes reads on records that belong to no replica, such as those of a backup. It is not thread-safe.
/// </summary>
public sealed class OfflineKeys(IRecordReader records)
{
    private readonly ShardContext _context = new(new Keyspace(records), seed: 0, ShardStateMachine.ValueBytesMax);

    public IRecordReader Records => records;

    /// <summary>Converts a value in the RDB format into the records of a key in database 0, and returns their size.
    /// They stay in memory, because an import also runs on systems that the storage engine does not support.</summary>
    /// <exception cref="CommandException">The value is malformed.</exception>
    public static (OfflineKeys Keys, long Bytes) Convert(ReadOnlySpan<byte> key, RdbType type, ReadOnlySpan<byte> value)
    {
        var keys = new Keyspace(new NoRecords()) { Version = 1 };
        var context = new ShardContext(keys, seed: 0, ShardStateMachine.ValueBytesMax)
        {
            ElementsBytesMax = long.MaxValue,
        };
        keys.Buffer.Begin();
        DumpCommands.RestoreValue(context, key, type, new RdbReader(value, context.ValueBytesMax), expireAtMs: 0);
        context.EndCommand();
        return (new OfflineKeys(keys.Buffer), keys.Buffer.PendingBytes);
    }

    /// <summary>Writes the result into the invocation's reply.</summary>
    public void Read(Invocation read, long nowMs) => CommandExecutor.Read(read, _context, nowMs, agreedMs: 0);

    private sealed class NoRecords : IRecordReader
    {
        public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into) => false;
    }
}
