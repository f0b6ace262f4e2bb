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

    public int ShardId => shardId;

    /// <summary>The leader's time at the last fetch.</summary>
    public long TimeMs { get; private set; }

    /// <summary>The time that the shard's log had reached.</summary>
    public long AgreedMs { get; private set; }

    /// <inheritdoc cref="ShardIntents.Epoch"/>
    public long Epoch { get; private set; }

    public bool NeedsFetch => Epoch == 0 || Keys.Exists(static key => key.IsWanted)
        || Listings.Exists(static listing => listing.Digest is null);

    /// <summary>The last run depends on this shard. A script need not use all the keys that it declares.</summary>
    public bool IsUsed => HasAllKeys || Keys.Exists(static key => key.IsUsed);

    public int ChangedBytes => Changes.WrittenCount;

    internal bool HasAllKeys { get; set; }

    internal List<FetchedKey> Keys { get; } = [];

    internal List<(byte[] Key, long Radius)> WantedPages { get; } = [];

    internal List<FetchedListing> Listings { get; } = [];

    internal ArrayBufferWriter<byte> Changes { get; } = new();

    public void WriteFetch(RespArguments step, Claim claim)
    {
        var wanted = Keys.FindAll(static key => key.IsWanted);
        AddClaim(step, claim);
        foreach (var key in wanted)
        {
            _fields.Number(key.Database);
            _fields.Number((key.NeedsValue ? 1 : 0) + (key.Watch is null ? 0 : FetchCommand.IsWatchedFlag));
        }
        _fields.Number(WantedPages.Count);
        foreach (var (key, radius) in WantedPages)
        {
            _fields.Bytes(key);
            _fields.Number(radius);
        }
        WantedPages.Clear();
        _fields.Number(wanted.Sum(static key => key.Commands?.Count ?? 0));
        foreach (var (database, command) in wanted.SelectMany(
            static key => key.Commands ?? Enumerable.Empty<RespArguments>(),
            static (key, each) => (key.Database, each)))
        {
            _fields.Number(database);
            _fields.Number(command.Count);
            for (var i = 0; i < command.Count; i++)
                _fields.Bytes(command[i]);
        }
        Listings.FindAll(static listing => listing.Digest is null).ForEach(listing => listing.WriteQuery(_fields));
        AddFields(step);
        step.Add([]);
        wanted.ForEach(key => step.Add(key.Key));
    }

    /// <summary>Writes a prepare step, or a check if there is no intent.</summary>
    public void WriteValidation(RespArguments step, Claim claim, Intent? intent)
    {
        var used = Keys.FindAll(static key => key.IsUsed);
        AddClaim(step, claim);
        foreach (var key in used)
        {
            _fields.Number(key.Database);
            _fields.Number((long)key.Sequence!.Value);
            _fields.Number(intent is null ? key.Deletions : key.Watch?.Condition ?? 0);
        }
        foreach (var listing in Listings)
        {
            listing.WriteQuery(_fields);
            _fields.Number(listing.Digest!.Value);
        }
        AddFields(step);
        intent?.WriteHeader(_fields);
        _fields.Write(Changes.WrittenSpan);
        AddFields(step);
        used.ForEach(key => step.Add(key.Key));
    }

    /// <summary>Returns false if a key has changed since an earlier fetch, so that the pages may not fit its head.
    /// </summary>
    internal bool TryAdd(ReadOnlyMemory<byte> reply, Dictionary<byte[], ReadOnlyMemory<byte>> pages)
    {
        var fields = new FieldReader(reply.Span);
        (_, TimeMs, AgreedMs, Epoch) = (fields.Flag(), fields.Number(), fields.Number(), fields.Number());
        foreach (var key in Keys)
        {
            if (!key.IsWanted)
                continue;
            key.Watch?.Read(ref fields);
            var sequence = (ulong)fields.Number();
            if ((key.Sequence ??= sequence) != sequence)
                return false;
            key.IsWanted = false;
            if (sequence == 0)
                key.Deletions = fields.Number();
            else
                (key.ExpireAtMs, key.HasValue, key.Value) = (fields.Number(), fields.Flag(), reply[fields.Range()]);
        }
        while (fields.Flag())
            pages[fields.Bytes().ToArray()] = reply[fields.Range()];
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

internal sealed class FetchedKey(int database, byte[] key)
{
    public int Database => database;

    /// <summary>The key of the same name in another database.</summary>
    public FetchedKey? Namesake { get; init; }

    public byte[] Key => key;

    /// <summary>The next fetch includes the key, for the first time or for its value or pages.</summary>
    public bool IsWanted { get; set; } = true;

    public bool NeedsValue { get; set; }

    /// <summary>Null until the key has been fetched, and 0 if it does not exist.</summary>
    public ulong? Sequence { get; set; }

    public long ExpireAtMs { get; set; }

    public long Deletions { get; set; }

    /// <summary>Is set before the first fetch if WATCH asks for the key, or found it missing.</summary>
    public FetchedWatch? Watch { get; set; }

    public bool HasValue { get; set; }

    public ReadOnlyMemory<byte> Value { get; set; }

    public bool IsUsed { get; set; }

    /// <summary>A command of this run stopped at a missing page, and may have left the collection inconsistent.
    /// </summary>
    public bool IsIncomplete { get; set; }

    /// <summary>What this run has called on the key, if it has pages.</summary>
    public List<RespArguments>? Commands { get; set; }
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
