using ShardStore.Lua;

namespace ShardStore.Engine;

/// <summary>Enforces the limits on what the scripts of one request write. They bound the leader's memory, the size of
/// the log entry, and the memory and work that the replicas need to apply it.</summary>
internal sealed class ScriptWrites
{
    /// <summary>The logged commands and the deferred messages.</summary>
    private const int EffectsBytesMax = 60 << 20;

    /// <summary>With the reply that is logged for retries. A Raft leader accepts 64 MiB of uncommitted entries.
    /// </summary>
    private const int EntryBytesMax = 63 << 20;

    /// <summary>Each changed record counts once.</summary>
    private const int ChangedBytesMax = 128 << 20;

    /// <summary>Each write of a record counts. This applies only if a replica may store every one of them: when they do
    /// not fit into its buffer.</summary>
    private const long WrittenBytesMax = 2L << 30;

    /// <summary>Most scripts write less, and so do not touch the shared budget.</summary>
    private const int ReservationStepBytes = 256 << 10;

    private readonly ScriptRun _run;
    private readonly ShardContext _context;
    private ScriptMemory? _memory;
    private long _reservedBytes;
    private long _writtenBytes;
    private bool _overflowsReplicaBuffer;

    public ScriptWrites(ScriptRun run, ShardContext context)
    {
        (_run, _context) = (run, context);
        OnBuffered = CheckWrite;
    }

    /// <inheritdoc cref="WriteBuffer.OnBuffered"/>
    public Action<int> OnBuffered { get; }

    private long EffectsBytes => ScriptBatch.EncodedBytes(_run.Call.Effects) + _run.Call.DeferredBytes;

    public void Begin() => (_memory, _writtenBytes, _overflowsReplicaBuffer) = (_run.Call.Memory, 0, false);

    /// <summary>Is called once the write buffer is empty.</summary>
    public void Release() => _memory?.TryResize(ref _reservedBytes, 0);

    /// <summary>Returns the error if the entry would be too large with that many bytes of replies.</summary>
    public string? CheckEntry(long replyBytes) =>
        ScriptBatch.EncodedBytes(_run.Call.Effects) + replyBytes <= EntryBytesMax ? null
            : ScriptRun.Rejection(Exceeded($"{EntryBytesMax >> 20} MiB of writes and reply"));

    public void CheckEffects(long addedBytes)
    {
        if (EffectsBytes + addedBytes > EffectsBytesMax)
            _run.Reject(Exceeded($"{EffectsBytesMax >> 20} MiB of writes and messages"));
        Reserve(addedBytes);
    }

    /// <summary>Is called before a command builds a value, which it will then copy into the write buffer.</summary>
    public void CheckValue(int bytes)
    {
        if (bytes > ChangedBytesMax)
            _run.Reject(Exceeded($"{ChangedBytesMax >> 20} MiB of changed data"));
        Reserve(2L * bytes);
    }

    private static string Exceeded(string limit) => "ERR " + ScriptBudget.Exceeded(limit);

    private void CheckWrite(int bytes)
    {
        var buffer = _context.Keys.Buffer;
        _writtenBytes += bytes;
        _overflowsReplicaBuffer |= buffer.HeldBytes > WriteBuffer.CoalescedBytesMax;
        if (buffer.PendingBytes > ChangedBytesMax)
            _run.RetryOrReject(Exceeded($"{ChangedBytesMax >> 20} MiB of changed data"));
        if (_writtenBytes > WrittenBytesMax && _overflowsReplicaBuffer)
        {
            _run.RetryOrReject(Exceeded($"{WrittenBytesMax >> 30} GiB of rewritten values, which applies ")
                + $"when it changes more than {WriteBuffer.CoalescedBytesMax >> 20} MiB");
        }
        Reserve(addedBytes: 0);
    }

    private void Reserve(long addedBytes)
    {
        var bytes = (_context.Keys.Buffer.HeldBytes + EffectsBytes + addedBytes) & -ReservationStepBytes;
        if (bytes > _reservedBytes && !_memory!.TryResize(ref _reservedBytes, bytes))
            _run.RetryOrReject("ERR " + ScriptBudget.Describe(LuaLimit.SharedMemory, _memory));
    }
}
