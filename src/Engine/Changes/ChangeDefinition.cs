using System.Buffers;
using System.Globalization;
using System.Text;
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

    public int DestinationDatabase() => Math.Max(0, Database);

    public string DestinationOf(int partition) =>
        Partitions == 1 ? KeyPrefix + Name
            : string.Create(CultureInfo.InvariantCulture, $"{KeyPrefix}{Name}:{partition}");

    public int PartitionOf(int slot) => slot * Partitions / HashSlot.Count;

    public int FirstSlotOf(int partition) => ((partition * HashSlot.Count) + Partitions - 1) / Partitions;

    internal bool Concerns(int database) => Database == database || Database == AllDatabases;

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

    internal bool HasDeleted(long id) => id <= Version && Definitions.All(each => each.Id != id);
}
