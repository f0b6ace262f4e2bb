using System.Diagnostics.CodeAnalysis;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>All that a command can reach of its shard. Each replica has one, which only its own thread uses.</summary>
public sealed class ShardContext(Keyspace keys, int seed, int valueBytesMax) : ReadContext(keys, seed)
{
    private readonly RecordBuffer _scratch = new();
    private readonly long _incarnation = (long)(seed | (1 << 30)) << 32;

    public new Keyspace Keys => (Keyspace)base.Keys;

    /// <summary>The longest value that a command may build. It is the same on every replica. Unit: bytes.</summary>
    public int ValueBytesMax { get; } = valueBytesMax;

    // These two differ between replicas, so only reads may use them.
    internal ScanCursors Cursors { get; } = new(seed);
    internal KeyCursor RandomCursor { get; set; }

    /// <summary>Null unless the keys are those of a replica on this node.</summary>
    internal IKeyEvents? NodeEvents { get; set; }

    /// <summary>Is set only while a <see cref="ScriptBatch"/> runs a request with scripts.</summary>
    internal ScriptRun? ScriptRun { get; set; }

    /// <summary>Null unless the context belongs to a replica.</summary>
    internal ShardIntents? Intents { get; init; }

    /// <summary>Those of the replica, also while its writes are only tried.</summary>
    internal Outboxes? Outboxes { get; init; }

    /// <summary>The context belongs to a <see cref="WriteTrial"/> or a <see cref="TransactionRun"/>.</summary>
    internal bool IsTrial { get; init; }

    /// <summary>Is set while tentative writes are subject to storage quotas.</summary>
    internal QuotaCheck? Quotas { get; set; }

    /// <summary>Why the trial has failed.</summary>
    internal string? Refusal { get; private set; }

    /// <summary>The request has not been logged yet, and all its changes can still be discarded.</summary>
    internal bool IsTentative => IsTrial || ScriptRun is not null;

    private protected override bool MayRefuse => IsRead || IsTentative;

    /// <summary>Before a request is logged, this fails all of it and not only the current command.</summary>
    [DoesNotReturn]
    internal override void Refuse(string error)
    {
        ScriptRun?.Reject(error);
        if (!IsTrial)
            throw new CommandException(error);
        Refusal = error;
        throw new BudgetExceededException();
    }

    /// <summary>Runs a handler on writes that are then discarded, so that it fails before it has changed anything.
    /// </summary>
    internal void Rehearse(ArgumentList arguments, Action<ShardContext, ArgumentList> handler)
    {
        var trial = new ShardContext(Keys.Overlay(), seed: 0, ValueBytesMax) { MemoryBytesMax = MemoryBytesMax };
        try
        {
            handler(trial, arguments);
        }
        finally
        {
            trial.Keys.Buffer.Discard();
            trial.EndCommand();
            trial.ReleaseBuffers();
        }
    }

    /// <summary>Makes every replica build the next bytes of the reply, because they will be stored.</summary>
    internal void KeepReply(int bytes)
    {
        if (!IsTentative)
            Reply.Require(bytes);
    }

    /// <summary>Changes whenever the key is deleted. It differs between replicas, so only reads may use it.</summary>
    internal long DeletionsOf(ReadOnlySpan<byte> key)
    {
        var counts = Keys.Buffer.Deletions ??= new uint[256];
        return _incarnation | counts[HashSlot.Of(key) % counts.Length];
    }

    /// <summary>Room to build a value in; valid until the next call.</summary>
    public Span<byte> Scratch(int length)
    {
        ScriptRun?.Writes.CheckValue(length);
        return _scratch.Reset(length, expireAtMs: 0, sequence: 0);
    }

    /// <summary>Gives up the memory of a large value, which an idle shard would otherwise keep.</summary>
    internal void ReleaseBuffers()
    {
        Keys.Record.Release();
        _scratch.Release();
    }

    /// <summary>Sends a keyspace notification.</summary>
    public void Notify(KeyEventKinds kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) =>
        Keys.Notify(kind, name, key);

    public void NotifyString(ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) =>
        Notify(KeyEventKinds.String, name, key);

    public void NotifyGeneric(ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) =>
        Notify(KeyEventKinds.Generic, name, key);
}
