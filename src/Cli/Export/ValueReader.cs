using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Export;

/// <summary>A key with the name of its type and its approximate size.</summary>
internal sealed record KeySize(KeyName Name, string Type, long Bytes)
{
    /// <summary>A collection that a restore is still writing is not a key yet.</summary>
    public bool Exists => Type is not ("none" or "unfinished");

    /// <summary>JSON documents and Bloom filters are always read whole.</summary>
    public bool NeedsPieces =>
        Bytes > ValueReader.BytesAtOnce && Type is "string" or "list" or "set" or "zset" or "hash" or "stream";
}

/// <summary>What an export needs to know of a value.</summary>
/// <param name="Digest">Is 0 if the key does not exist.</param>
/// <param name="Fingerprint">Covers the TTL, but not the hash fields that will expire by themselves.</param>
/// <param name="ExpireAtMs">Is 0 if there is no TTL.</param>
internal sealed record KeyContent(ulong Digest, uint Fingerprint, long ExpireAtMs)
{
    public static KeyContent Absent { get; } = new(0, WrittenKeys.Absent, 0);

    /// <summary>Null for a value that was read in pieces.</summary>
    public RdbRecord? Record { get; init; }

    /// <summary>The error with which the server has refused to return the value.</summary>
    public string? Refusal { get; init; }

    public bool Exists => Fingerprint != WrittenKeys.Absent;

    public static KeyContent Of(ulong digest, ulong lasting, long expireAtMs, long nowMs)
    {
        var hash = (lasting + (ulong)expireAtMs + 1) * 0x9E3779B97F4A7C15;
        return expireAtMs != 0 && expireAtMs <= nowMs ? Absent
            : new(digest, Math.Max(WrittenKeys.Skipped + 1, (uint)(hash >> 32)), expireAtMs);
    }

    public bool IsSameAs(KeyContent other) =>
        Refusal is null && Digest == other.Digest && (Digest == 0 || ExpireAtMs == other.ExpireAtMs);
}

/// <summary>Reads the values of either side of an export. It asks for their sizes first, which bounds the memory.
/// </summary>
/// <param name="server">The side.</param>
/// <param name="convert">Gives a dumped value the form that the target gets.</param>
internal sealed class ValueReader(IKeyServer server, Func<RdbRecord, RdbRecord> convert)
{
    public const int KeysAtOnce = 1000;

    /// <summary>The size of a batch. A larger value is read in pieces.</summary>
    public const int BytesAtOnce = 8 << 20;

    /// <summary>Redis estimates the size of a collection from this many elements.</summary>
    private const string Samples = "1000";

    /// <summary>Measures the keys on both sides, and divides them into batches that fit into memory.</summary>
    public static async Task<List<List<(KeySize Source, KeySize Target)>>> PlanAsync(
        (ValueReader Source, ValueReader Target) sides, ulong database, KvBytes[] keys, CancellationToken stop)
    {
        var sizes = await Task.WhenAll(
            sides.Source.MeasureAsync(database, keys, stop), sides.Target.MeasureAsync(database, keys, stop));
        var (batches, room) = (new List<List<(KeySize, KeySize)>>(), -1L);
        foreach (var (source, target) in sizes[0].Zip(sizes[1]))
        {
            var bytes = Math.Max(source.Bytes, target.Bytes);
            if (bytes > room)
            {
                batches.Add([]);
                room = BytesAtOnce;
            }
            batches[^1].Add((source, target));
            room -= bytes;
        }
        return batches;
    }

    public async Task<KeySize[]> FindTypesAsync(ulong database, KvBytes[] keys, CancellationToken stop)
    {
        var types = await server.SendAsync(database, [.. keys.Select(key => new KeyCommand(["TYPE", key]))], stop);
        return [.. keys.Zip(types, (key, type) => new KeySize(new(database, key), Checked(type).Text, Bytes: 0))];
    }

    /// <summary>The keys must be in one database. What expires by <paramref name="nowMs"/> is left out of the digests.
    /// A key that changes meanwhile is in the change stream, and will be read again.</summary>
    public async Task<KeyContent[]> ReadAsync(IReadOnlyList<KeySize> keys, long nowMs, CancellationToken stop)
    {
        var whole = keys.Where(key => key is { Exists: true, NeedsPieces: false }).Select(key => key.Name.Key);
        KeyCommand[] commands =
            [.. whole.SelectMany(IEnumerable<KeyCommand> (key) => [new(["DUMP", key]), new(["PEXPIRETIME", key])])];
        var replies = commands is [] ? [] : await server.SendAsync(keys[0].Name.Database, commands, stop);
        var contents = new KeyContent[keys.Count];
        for (var (i, at) = (0, 0); i < keys.Count; i++)
        {
            contents[i] = !keys[i].Exists ? KeyContent.Absent
                : keys[i].NeedsPieces ? await new ValuePieces(server, keys[i], nowMs, stop).DigestAsync()
                : ContentOf(keys[i].Name.Key, replies[at++], Checked(replies[at++]).Integer, nowMs);
        }
        return contents;
    }

    private static RespReply Checked(RespReply reply) =>
        reply.IsError ? throw new BackupException($"a server refused a read: {reply.Text}") : reply;

    /// <summary>The zeros of a bitmap or a Bloom filter are not stored, but they are in its dump.</summary>
    private static KeyCommand SizeCommand(KeySize key) => key.Type switch
    {
        "string" => new(["STRLEN", key.Name.Key]),
        "MBbloom--" => new(["BF.INFO", key.Name.Key, "SIZE"]),
        _ => new(["MEMORY", "USAGE", key.Name.Key, "SAMPLES", Samples], KeyAt: 2),
    };

    /// <summary>A key whose type has just changed counts as small.</summary>
    private async Task<KeySize[]> MeasureAsync(ulong database, KvBytes[] keys, CancellationToken stop)
    {
        var found = await FindTypesAsync(database, keys, stop);
        var sizes = await server.SendAsync(database, [.. found.Where(key => key.Exists).Select(SizeCommand)], stop);
        for (var (i, at) = (0, 0); i < found.Length; i++)
        {
            if (found[i].Exists && sizes[at++] is var size)
                found[i] = found[i] with { Bytes = size.Items.Span is [.., var last] ? last.Integer : size.Integer };
        }
        return found;
    }

    /// <summary>The key may have expired between DUMP and PEXPIRETIME.</summary>
    private KeyContent ContentOf(KvBytes key, RespReply dump, long expiry, long nowMs)
    {
        if (TargetRouter.CodeOf(dump) == "ERR")
            return KeyContent.Of(digest: 1, lasting: 1, expireAtMs: 0, nowMs) with { Refusal = dump.Text };
        var record = convert(RdbRecord.OfDump(key, expiry == -2 ? RespReply.Null : Checked(dump), expiry));
        if (!record.ExistsAt(nowMs: 0))
            return KeyContent.Absent;
        try
        {
            var digest = record.Visit(new ValueDigest(record.KeyType, nowMs, DigestParts.Counters));
            return KeyContent.Of(digest.Sum, digest.LastingSum, record.ExpireAtMs, nowMs) with { Record = record };
        }
        // Another client has given the target a type that ShardStore does not have.
        catch (CommandException)
        {
            return KeyContent.Of(digest: 1, ValueDigest.Hash(record.Value.Span), record.ExpireAtMs, nowMs);
        }
    }
}
