using System.Text;
using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Storage;

namespace ShardStore.Cli.Import;

/// <summary>Converts a backup into an RDB file. It has the format of Redis 7.0, which Valkey also loads, unless a hash
/// has fields with a TTL. Those need the format of Redis 7.4 or of Valkey 9.</summary>
internal sealed class RdbExport(Stream output, RdbFormat format, bool dropsFieldTtls, WorkProgress progress)
    : IRecordVisitor
{
    private const int RecordsPerStep = 2048;
    private const int FilterBytesMax = 500 << 20;

    private readonly List<StoredCollection> _collections = [];
    private readonly long _nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
    private OfflineKeys? _shard;
    private int _database;

    public long KeyCount { get; private set; }
    public long FiltersLeftOut { get; private set; }
    public bool NeedsModules { get; private set; }

    public bool HasFieldTtls { get; private set; }

    /// <summary>The shards are unpacked in the backup's directory, one at a time.</summary>
    public async Task WriteAsync(string backup, CancellationToken stop)
    {
        var manifest = BackupFolder.OpenToRead(backup);
        WriteHeader();
        foreach (var library in BackupMetadata.Read(backup, manifest)?.Libraries ?? [])
            output.Write(FunctionDump.Write([Convert.FromBase64String(library)])[..^DumpFormat.TailBytes]);
        output.Write([(byte)RdbOpcode.Database, 0]);
        progress.Begin("converting", manifest.Shards.Sum(shard => shard.TotalBytes));
        foreach (var shard in manifest.Shards)
        {
            using var unpacked = await UnpackedShard.OpenAsync(
                Path.Combine(backup, shard.File), shard, Path.Combine(backup, "unpacked"), stop);
            Write(unpacked.Store, stop);
            progress.Add(shard.TotalBytes);
        }
        output.WriteByte((byte)RdbOpcode.End);
        WriteHeader();
        var checksum = new RdbWriter();
        checksum.WriteInt64((long)RdbFile.ChecksumOf(output, output.Length));
        output.Write(checksum.Written);
    }

    public void Visit(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (space.Kind != KeySpace.User || KeyTypes.Of(sequence) == KeyType.Unfinished)
            return;
        if (KeyTypes.Of(sequence) is var type and not KeyType.String)
        {
            _collections.Add(new(_shard!, key.ToArray(), type, Bytes: 0, expireAtMs)
            {
                NowMs = _nowMs,
                Database = space.Database,
            });
            return;
        }
        Write(space.Database, RecordOf(key.ToArray(), value, expireAtMs));
    }

    /// <summary>The dump of the longest string would exceed the limit for a reply.</summary>
    private static RdbRecord RecordOf(StoredCollection stored) => stored.Type == KeyType.PagedString
        ? RecordOf(stored.Key, stored.Read("GET", stored.Key).Bytes.Span, stored.ExpireAtMs)
        : RdbRecord.OfDump(stored.Key, stored.Read("DUMP", stored.Key), stored.ExpireAtMs);

    private static RdbRecord RecordOf(KvBytes key, ReadOnlySpan<byte> value, long expireAtMs)
    {
        var text = new RdbWriter();
        text.WriteSparseString(value);
        return new RdbRecord(key, RdbType.String, text.Written.ToArray(), expireAtMs);
    }

    private void WriteHeader()
    {
        output.Position = 0;
        output.Write(Encoding.ASCII.GetBytes(
            HasFieldTtls && format == RdbFormat.Valkey ? $"VALKEY{FieldTtls.Valkey9:D3}"
            : $"REDIS{(HasFieldTtls ? DumpFormat.Redis74 : DumpFormat.Redis70):D4}"));
    }

    private void Write(IKeyValueStore store, CancellationToken stop)
    {
        (_shard, var cursor) = (new OfflineKeys(store), 0UL);
        do
        {
            stop.ThrowIfCancellationRequested();
            cursor = store.Scan(cursor, RecordsPerStep, this);
            foreach (var each in _collections.Where(CanExport))
                Write(each.Database, RecordOf(each));
            _collections.Clear();
        }
        while (cursor != 0);
    }

    private bool CanExport(StoredCollection collection)
    {
        if (collection.Type != KeyType.BloomFilter || collection.IsExpired(_nowMs))
            return true;
        var problem = format == RdbFormat.Valkey ? "valkey-bloom uses other hash functions"
            : collection.Read("BF.INFO", collection.Key, "SIZE").Items.Span[0].Integer > FilterBytesMax
                ? $"it is larger than {FilterBytesMax >> 20} MiB; copy it with BF.SCANDUMP" : null;
        if (problem is null)
            return true;
        progress.Say($"cannot export the filter '{Resp.RespErrorText.Show(collection.Key.Span)}': {problem}");
        FiltersLeftOut++;
        return false;
    }

    private void Write(int database, RdbRecord record)
    {
        record = FieldTtls.Convert(record, format, dropsFieldTtls, _nowMs);
        if (!record.ExistsAt(_nowMs))
            return;
        if (record.Type == RdbType.StreamWithProducers && format == RdbFormat.Valkey)
        {
            throw new BackupException(
                $"Valkey cannot load the state of XADD IDMP in '{Resp.RespErrorText.Show(record.Key.Span)}'; "
                + "let its IDs expire with the default limits of XCFGSET, or export in the format of Redis");
        }
        var head = new RdbWriter();
        if (database != _database)
        {
            head.WriteByte((byte)RdbOpcode.Database);
            head.WriteLength((ulong)(_database = database));
        }
        if (record.ExpireAtMs != 0)
        {
            head.WriteByte((byte)RdbOpcode.ExpiryMs);
            head.WriteInt64(record.ExpireAtMs);
        }
        head.WriteByte((byte)record.Type);
        head.WriteString(record.Key.Span);
        output.Write(head.Written);
        output.Write(record.Value.Span);
        HasFieldTtls |= record.Type is RdbType.ExpiringHash or RdbType.ValkeyExpiringHash;
        NeedsModules |= record.Type == RdbType.Module;
        KeyCount++;
    }
}
