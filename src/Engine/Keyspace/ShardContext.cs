using System.Diagnostics.CodeAnalysis;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>All that a command can reach of its shard. Each replica has one, which only its own thread uses.</summary>
public sealed class ShardContext(Keyspace keys, int seed, int valueBytesMax) : ReadContext(keys, seed)
{
    private readonly RecordBuffer _scratch = new();

    public new Keyspace Keys => (Keyspace)base.Keys;

    /// <summary>The <see cref="CommandLevel"/> at which the command was accepted. Entries of older releases must have
    /// the effect that they had there.</summary>
    public int Level { get; internal set; } = CommandLevel.Current;

    /// <summary>The longest value that a command may build. It is the same on every replica. Unit: bytes.</summary>
    public int ValueBytesMax { get; } = valueBytesMax;

    // These two differ between replicas, so only reads may use them.
    internal ScanCursors Cursors { get; } = new(seed);
    internal ulong RandomCursor { get; set; }

    /// <summary>Is set only while a <see cref="ScriptBatch"/> runs a request with scripts.</summary>
    internal ScriptRun? ScriptRun { get; set; }

    /// <summary>The context belongs to a <see cref="WriteTrial"/>.</summary>
    internal bool IsTrial { get; init; }

    /// <summary>Why the trial has failed.</summary>
    internal string? Refusal { get; private set; }

    /// <summary>The request has not been logged yet, and all its changes can still be discarded.</summary>
    internal bool IsTentative => IsTrial || ScriptRun is not null;

    private protected override bool MayRefuse => IsRead || IsTentative;

    /// <summary>Before a request is logged, this fails all of it and not only the current command.</summary>
    [DoesNotReturn]
    internal override void Refuse(string error)
    {
        ScriptRun?.Fail(error);
        if (!IsTrial)
            throw new CommandException(error);
        Refusal = error;
        throw new BudgetExceededException();
    }

    /// <summary>Makes every replica build the next bytes of the reply, because they will be stored.</summary>
    internal void KeepReply(int bytes)
    {
        if (!IsTentative)
            Reply.Require(bytes);
    }

    /// <summary>Room to build a value in; valid until the next call.</summary>
    public Span<byte> Scratch(int length) => _scratch.Reset(length, expireAtMs: 0, sequence: 0);

    /// <summary>Gives up the memory of a large value, which an idle shard would otherwise keep.</summary>
    internal void ReleaseBuffers()
    {
        Keys.Record.Release();
        _scratch.Release();
    }

    /// <summary>Sends a keyspace notification.</summary>
    public void Notify(KeyEventKinds kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) =>
        Keys.Events?.Notify(kind, name, key);

    public void NotifyString(ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) =>
        Notify(KeyEventKinds.String, name, key);

    public void NotifyGeneric(ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) =>
        Notify(KeyEventKinds.Generic, name, key);

    /// <summary>Copies what a key holds to where it can be changed, with zeros behind it up to
    /// <paramref name="bytesMin"/>. False, with the error written, when that would be too long.</summary>
    public bool TryCopyValue(ReadOnlySpan<byte> key, long bytesMin, out ValueCopy copy)
    {
        copy = default;
        var exists = Keys.TryReadString(key);
        if (bytesMin > ValueBytesMax)
        {
            Reply.WriteError(RespErrorText.StringTooLong);
            return false;
        }
        var old = exists ? Keys.Record.Value : [];
        if (bytesMin > old.Length)
            CheckMemory(bytesMin);
        copy = new ValueCopy
        {
            Bytes = Scratch(Math.Max(old.Length, (int)bytesMin)),
            ExpireAtMs = exists ? Keys.Record.ExpireAtMs : 0,
            HasGrown = bytesMin > old.Length,
        };
        old.CopyTo(copy.Bytes);
        copy.Bytes[old.Length..].Clear();
        return true;
    }
}

/// <summary>What a key holds, to be changed and put back.</summary>
public readonly ref struct ValueCopy
{
    public Span<byte> Bytes { get; init; }
    public long ExpireAtMs { get; init; }

    /// <summary>It is longer than what the key holds.</summary>
    public bool HasGrown { get; init; }
}
