using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json.Serialization;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Which keys a change stream captures, and where their changes go. Each partition has a contiguous range of
/// slots, and is a stream key of its own.</summary>
public sealed record ChangeDefinition(string Name)
{
    public const string KeyPrefix = "changes:";
    public const int AllDatabases = -1;
    public const int CountMax = 16;
    public const int PartitionsMax = 64;

    /// <summary>With the default limits, a burst may be as large as the stream.</summary>
    private const int BacklogsPerBurst = 16;

    /// <summary>The version of the catalog that added it, so it is never reused in a cluster.</summary>
    public long Id { get; init; }

    /// <summary>Tells its streams from those that were restored from another cluster.</summary>
    public long CreatedMs { get; init; }

    /// <summary>The number of forced recoveries that the cluster had been through when it was added.</summary>
    public int Recoveries { get; init; }

    public string Match { get; init; } = "*";

    /// <summary>With <see cref="AllDatabases"/>, the streams are in database 0.</summary>
    public int Database { get; init; }

    public bool HasValues { get; init; }
    public int Partitions { get; init; } = 1;
    public long RetentionMs { get; init; } = 86_400_000;

    /// <summary>The size of all partitions together.</summary>
    public long BytesMax { get; init; } = 1L << 30;

    /// <summary>How much a shard keeps while the streams cannot be written.</summary>
    public long BacklogBytesMax { get; init; } = 64 << 20;

    /// <summary>If it is not 0, this definition captures nothing, and stands for the keys that the deleted one with
    /// that id has left.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long RetiredId { get; init; }

    /// <summary>The command level at which a shard has installed it. It decides how the shard treats the outboxes and
    /// streams, because expiry entries and the steps of transactions do not carry the cluster's level.</summary>
    internal int Level { get; init; } = Features.ChangeStreams.Level;

    internal bool IsResilient => Features.ResilientStreams.IsEnabledAt(Level);

    internal long PartitionBytesMax => BytesMax / Partitions;

    /// <summary>What a shard keeps at most. Only its leader knows whether the streams can be written, so it applies
    /// <see cref="BacklogBytesMax"/> itself.</summary>
    internal long BurstBytesMax => IsResilient
        ? Math.Clamp(BytesMax, BacklogBytesMax, BacklogsPerBurst * BacklogBytesMax) : BacklogBytesMax;

    public int DestinationDatabase() => Math.Max(0, Database);

    public string DestinationOf(int partition) =>
        Partitions == 1 ? KeyPrefix + Name
            : string.Create(CultureInfo.InvariantCulture, $"{KeyPrefix}{Name}:{partition}");

    /// <summary>Whether the key is that of a partition, in whichever database.</summary>
    public bool IsDestination(ReadOnlySpan<byte> key)
    {
        var end = KeyPrefix.Length + Name.Length;
        if (key.Length < end || !key.StartsWith("changes:"u8) || !Ascii.Equals(key[KeyPrefix.Length..end], Name))
            return false;
        return Partitions == 1 ? key.Length == end : key[end..] is [(byte)':', .. var number]
            && Token.TryInteger(number, out var partition) && partition >= 0 && partition < Partitions;
    }

    public int PartitionOf(int slot) => slot * Partitions / HashSlot.Count;

    public int FirstSlotOf(int partition) => ((partition * HashSlot.Count) + Partitions - 1) / Partitions;

    internal bool Concerns(int database) => RetiredId == 0 && (Database == database || Database == AllDatabases);

    internal bool Matches(ReadOnlySpan<byte> key)
    {
        Span<byte> pattern = stackalloc byte[Math.Min(Encoding.UTF8.GetByteCount(Match), Glob.PatternBytesMax)];
        return Encoding.UTF8.TryGetBytes(Match, pattern, out _) && Glob.IsMatch(pattern, key);
    }

    internal static ChangeDefinition Decode(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        return new(Encoding.UTF8.GetString(fields.Bytes()))
        {
            Id = fields.Number(),
            CreatedMs = fields.Number(),
            Recoveries = (int)fields.Number(),
            Match = Encoding.UTF8.GetString(fields.Bytes()),
            Database = (int)fields.Number() - 1,
            HasValues = fields.Flag(),
            Partitions = (int)fields.Number(),
            RetentionMs = fields.Number(),
            BytesMax = fields.Number(),
            BacklogBytesMax = fields.Number(),
            Level = fields.HasMore ? (int)fields.Number() : Features.ChangeStreams.Level,
            RetiredId = fields.HasMore ? fields.Number() : 0,
        };
    }

    internal byte[] Encode()
    {
        var fields = new ArrayBufferWriter<byte>();
        fields.Bytes(Encoding.UTF8.GetBytes(Name));
        foreach (var number in (ReadOnlySpan<long>)[Id, CreatedMs, Recoveries])
            fields.Number(number);
        fields.Bytes(Encoding.UTF8.GetBytes(Match));
        ReadOnlySpan<long> rest = [Database + 1, HasValues ? 1 : 0, Partitions, RetentionMs, BytesMax, BacklogBytesMax];
        foreach (var number in rest)
            fields.Number(number);
        if (IsResilient || RetiredId != 0)
        {
            fields.Number(Level);
            fields.Number(RetiredId);
        }
        return fields.WrittenSpan.ToArray();
    }
}

/// <summary>The change streams of a cluster.</summary>
/// <param name="Version">Grows with each change. A definition up to this id that is not listed is gone for good.
/// </param>
/// <param name="Definitions">Oldest first.</param>
public sealed record ChangeCatalog(long Version, IReadOnlyList<ChangeDefinition> Definitions)
{
    public static ChangeCatalog Empty { get; } = new(0, []);

    /// <summary>Stands for the deleted streams whose keys still exist. Those keys keep their access rules, and do not
    /// count toward maxmemory.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ChangeDefinition>? Retired { get; init; }

    public IEnumerable<ChangeDefinition> WithRetired() => Definitions.Concat(Retired ?? []);

    public ChangeDefinition? Find(string name) => Definitions.FirstOrDefault(each => each.Name == name);

    public bool Captures(int database, ReadOnlySpan<byte> key)
    {
        for (var i = 0; i < Definitions.Count; i++)
        {
            if (Definitions[i].Concerns(database) && Definitions[i].Matches(key))
                return true;
        }
        return false;
    }

    internal bool HasDeleted(long id) => id <= Version && WithRetired().All(each => each.Id != id);
}
