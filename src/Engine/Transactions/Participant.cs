using System.Buffers;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>What one attempt of a transaction has read from a shard, and wants to write there. It encodes the steps for
/// that shard, in the formats of <see cref="FetchCommand"/>, <see cref="ReadValidation"/> and <see cref="Intent"/>.
/// </summary>
public sealed class Participant(int shardId)
{
    private readonly ArrayBufferWriter<byte> _fields = new();
    private readonly List<FetchedKey> _wanted = [];
    private int _partsSent;
    private int _changesSent;
    private bool _hasSentVersions;

    public int ShardId => shardId;

    /// <summary>The leader's time at the last fetch.</summary>
    public long TimeMs { get; private set; }

    /// <summary>The time that the shard's log had reached.</summary>
    public long AgreedMs { get; private set; }

    /// <inheritdoc cref="ShardIntents.Epoch"/>
    public long Epoch { get; private set; }

    public bool NeedsFetch => Epoch == 0 || _wanted.Count > 0
        || Listings.Exists(static listing => listing.Digest is null);

    /// <summary>The last run depends on this shard. A script need not use all the keys that it declares.</summary>
    public bool IsUsed => HasAllKeys || _partsSent > 0 || Keys.Exists(static key => key.IsUsed);

    public int ChangedBytes => Changes.WrittenCount;

    public int UnsentBytes => ChangedBytes - _changesSent;

    internal bool HasAllKeys { get; set; }

    internal List<FetchedKey> Keys { get; } = [];

    internal List<(byte[] Key, long Radius)> WantedPages { get; } = [];

    internal List<FetchedListing> Listings { get; } = [];

    internal ArrayBufferWriter<byte> Changes { get; } = new();

    public void WriteFetch(RespArguments step, Claim claim)
    {
        AddClaim(step, claim);
        foreach (var key in _wanted)
        {
            _fields.Number(key.Database);
            _fields.Number((key.NeedsValue ? 1 : 0) + (key.Watch is null ? 0 : FetchCommand.IsWatchedFlag)
                + (key.NeededPart is null ? 0 : FetchCommand.NeedsPartFlag));
            if ((key.RequestedPart = key.NeededPart) is not { } part)
                continue;
            _fields.Number(part.Start);
            _fields.Number(part.End);
        }
        _fields.Number(WantedPages.Count);
        foreach (var (key, radius) in WantedPages)
        {
            _fields.Bytes(key);
            _fields.Number(radius);
        }
        WantedPages.Clear();
        var commands = _wanted.SelectMany(static key => key.TakeRehearsal(), static (key, each) => (key.Database, each))
            .Distinct().ToList();
        _fields.Number(commands.Count);
        foreach (var (database, command) in commands)
        {
            _fields.Number(database);
            _fields.Number(command.Count);
            for (var i = 0; i < command.Count; i++)
                _fields.Bytes(command[i]);
        }
        Listings.FindAll(static listing => listing.Digest is null).ForEach(listing => listing.WriteQuery(_fields));
        AddFields(step);
        step.Add([]);
        _wanted.ForEach(key => step.Add(key.Key));
    }

    /// <summary>Writes a prepare step that only locks the keys. They must be fetched again afterward.</summary>
    public void WriteLock(RespArguments step, Claim claim, Intent intent)
    {
        AddClaim(step, claim with { Part = ++_partsSent, HasMoreParts = true });
        step.Add([]);
        intent.WriteHeader(_fields);
        AddFields(step);
        foreach (var key in HasAllKeys ? [] : Keys)
            step.Add(key.Key);
    }

    /// <summary>Writes the next prepare step, or a check if there is no intent. Only the first one has the keys.
    /// </summary>
    public void WriteValidation(RespArguments step, Claim claim, Intent? intent, int partBytes = int.MaxValue)
    {
        var isFirst = !_hasSentVersions;
        _hasSentVersions = intent is not null;
        var used = isFirst ? Keys.FindAll(static key => key.IsUsed) : [];
        var changes = intent is null ? [] : Changes.WrittenSpan.Slice(_changesSent, Math.Min(partBytes, UnsentBytes));
        _changesSent += changes.Length;
        if (_partsSent > 0 || claim.HasMoreParts)
            claim = claim with { Part = ++_partsSent };
        AddClaim(step, claim);
        foreach (var key in used)
        {
            _fields.Number(key.Database);
            _fields.Number((long)key.Sequence!.Value);
            _fields.Number(intent is null ? key.Deletions : key.Watch?.Condition ?? 0);
        }
        foreach (var listing in isFirst ? Listings : [])
        {
            listing.WriteQuery(_fields);
            _fields.Number(listing.Digest!.Value);
        }
        AddFields(step);
        intent?.WriteHeader(_fields);
        _fields.Write(changes);
        AddFields(step);
        used.ForEach(key => step.Add(key.Key));
    }

    /// <summary>The next fetch includes the key, for the first time or for its value or pages.</summary>
    internal void Want(FetchedKey key)
    {
        if (!key.IsWanted)
            _wanted.Add(key);
        key.IsWanted = true;
    }

    /// <summary>Returns false if a key has changed since an earlier fetch, so that the pages may not fit its head.
    /// </summary>
    internal bool TryAdd(ReadOnlyMemory<byte> reply, FetchedPages pages)
    {
        var fields = new FieldReader(reply.Span);
        (_, TimeMs, AgreedMs, Epoch) = (fields.Flag(), fields.Number(), fields.Number(), fields.Number());
        foreach (var key in _wanted)
        {
            key.Watch?.Read(ref fields);
            var sequence = (ulong)fields.Number();
            if ((key.Sequence ??= sequence) != sequence)
                return false;
            key.IsWanted = false;
            if (sequence == 0)
                key.Deletions = fields.Number();
            else
                (key.ExpireAtMs, key.HasValue, key.Value) = (fields.Number(), fields.Flag(), reply[fields.Range()]);
            if (sequence != 0 && key.RequestedPart is { } part)
                key.Part = (part, (int)fields.Number());
            if (key.IsPaged && !pages.TryAddHead(key))
                return false;
        }
        _wanted.Clear();
        while (fields.Flag())
            pages.Add(fields.Bytes(), reply[fields.Range()]);
        foreach (var listing in Listings.Where(static listing => listing.Digest is null))
        {
            while (fields.Number() is not 0 and var sequence)
                listing.Keys.Add(((ulong)sequence, fields.Number(), reply[fields.Range()]));
            listing.Digest = fields.Number();
        }
        return true;
    }

    internal void AddChange(in PendingWrites.Write write, long abandonedBytes)
    {
        Invariant.Check(Epoch != 0, "a transaction writes only to shards that it has read");
        Changes.Number((long)(write.Change.IsDeletion ? Intent.Change.Delete : Intent.Change.Put));
        Changes.Number((long)write.Space);
        Changes.Bytes(write.Key);
        if (write.Change.IsDeletion)
            return;
        Changes.Bytes(write.Value);
        Changes.Number(write.Change.ExpireAtMs);
        Changes.Number(RecordTag.Of(write.Change.Sequence));
        Changes.Number(abandonedBytes);
    }

    private void AddClaim(RespArguments step, Claim claim)
    {
        (claim with { HasAllKeys = HasAllKeys, MayGrow = claim.MayGrow && ChangedBytes > 0 }).WriteTo(_fields);
        AddFields(step);
    }

    private void AddFields(RespArguments step)
    {
        step.Add(_fields.WrittenSpan);
        _fields.ResetWrittenCount();
    }
}

/// <summary>The keys of a shard that match a pattern. Without a pattern, the digest is the number of all keys.
/// </summary>
internal sealed class FetchedListing(int database, byte[]? pattern)
{
    public long? Digest { get; set; }

    public List<(ulong Sequence, long ExpireAtMs, ReadOnlyMemory<byte> Key)> Keys { get; } = [];

    public bool IsFor(int otherDatabase, byte[]? other) =>
        database == otherDatabase && pattern is null == other is null && pattern.AsSpan().SequenceEqual(other);

    public void WriteQuery(IBufferWriter<byte> fields)
    {
        fields.Number(database);
        fields.Flag(pattern is null);
        fields.Bytes(pattern);
    }
}
