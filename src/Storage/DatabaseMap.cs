namespace ShardStore.Storage;

/// <summary>Says under which number the records of each database are stored, so that a swap need not rewrite them.
/// Equal versions must mean equal values, so a record appears to be at least as new as the last swap of its database.
/// Immutable. <code>(stored-number:1 swap-version:8) for each database</code></summary>
internal sealed class DatabaseMap
{
    private readonly byte[] _stored;
    private readonly ulong[] _versions;

    private DatabaseMap(byte[] stored, ulong[] versions) => (_stored, _versions) = (stored, versions);

    public static DatabaseMap Unswapped { get; } = new(
        [.. Enumerable.Range(0, Databases.CountMax).Select(number => (byte)number)], new ulong[Databases.CountMax]);

    /// <summary>Every database has its own number.</summary>
    public bool IsValid => _stored.Order().SequenceEqual(Unswapped._stored);

    /// <summary>Returns null if no database has been swapped.</summary>
    public static DatabaseMap? Read(BinaryReader reader)
    {
        DatabaseMap map = new(new byte[Databases.CountMax], new ulong[Databases.CountMax]);
        for (int database = 0; database < Databases.CountMax; database++)
            (map._stored[database], map._versions[database]) = (reader.ReadByte(), reader.ReadUInt64());
        return map._versions.ContainsAnyExcept(0UL) ? map : null;
    }

    public void Write(BinaryWriter writer)
    {
        for (int database = 0; database < Databases.CountMax; database++)
        {
            writer.Write(_stored[database]);
            writer.Write(_versions[database]);
        }
    }

    public DatabaseMap Swap(int one, int other, ulong version)
    {
        DatabaseMap map = new([.. _stored], [.. _versions]);
        (map._stored[one], map._stored[other]) = (_stored[other], _stored[one]);
        map._versions[one] = map._versions[other] = version;
        return map;
    }

    public KeySpace Stored(KeySpace space) => space.In(_stored[space.Database]);

    public ulong VersionMin(KeySpace space) => space.IsShared ? 0 : _versions[space.Database];

    /// <summary>Returns a visitor of stored records that passes them on as the store's user knows them.</summary>
    public IRecordVisitor Translate(IRecordVisitor visitor) => new Translator(this, visitor);

    private KeySpace Visible(KeySpace stored) => stored.In(_stored.IndexOf((byte)stored.Database));

    private sealed class Translator(DatabaseMap map, IRecordVisitor visitor) : IRecordVisitor
    {
        public void Visit(
            KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
        {
            space = map.Visible(space);
            visitor.Visit(space, key, value, expireAtMs, RecordTag.Raise(sequence, map.VersionMin(space)));
        }

        public void VisitKey(KeySpace space, ReadOnlySpan<byte> key, int valueBytes, long expireAtMs, ulong sequence)
        {
            space = map.Visible(space);
            visitor.VisitKey(space, key, valueBytes, expireAtMs, RecordTag.Raise(sequence, map.VersionMin(space)));
        }
    }
}
