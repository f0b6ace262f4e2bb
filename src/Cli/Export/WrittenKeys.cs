using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using ShardStore.Cli.Backup;

namespace ShardStore.Cli.Export;

/// <summary>Records a fingerprint of the value that an export has written for each key, so that the values of other
/// clients can be recognized. It is a hash table in a file, because the keys may not fit into memory. Each bucket is a
/// page, and a full bucket doubles the table. The file is synced only when it is closed: it survives the death of the
/// process, and an entry that a power failure loses only makes the export stop.</summary>
internal sealed class WrittenKeys(string path) : IDisposable
{
    public const uint Absent = 0;

    /// <summary>Stands for a key that was left out. The fingerprint of any value is larger.</summary>
    public const uint Skipped = 1;

    private const int BucketBytes = 4096;
    private const int EntryBytes = 24;

    /// <summary>A target that fails over may return to a value that is at least this many writes old.</summary>
    private const int ReplacedMax = 400_000;

    private readonly Entry[] _bucket = new Entry[BucketBytes / EntryBytes];
    private HashSet<ulong> _replaced = [];
    private HashSet<ulong> _replacedEarlier = [];
    private SafeFileHandle? _file;
    private long _bucketCount;

    /// <summary>Whether the export has written that value for the key.</summary>
    public bool Contains(KeyName name, uint fingerprint)
    {
        var entry = Find(name, out _);
        return fingerprint == entry.Latest || fingerprint == entry.Previous
            || _replaced.Contains(entry.With(fingerprint)) || _replacedEarlier.Contains(entry.With(fingerprint));
    }

    public uint LatestOf(KeyName name) => Find(name, out _).Latest;

    /// <summary>Must precede the write. Both values then count as written, because the write may be interrupted.
    /// </summary>
    public void Record(KeyName name, uint previous, uint latest)
    {
        var old = Find(name, out var offset);
        if (old.Latest == latest && (latest == Absent || previous == latest || previous == old.Previous))
            return;
        for (; offset < 0; Find(name, out offset))
            Grow();
        if (old.Latest != Absent)
            Remember(old.With(old.Latest));
        var entry = latest == Absent ? default : old with { Previous = previous, Latest = latest };
        RandomAccess.Write(_file!, MemoryMarshal.AsBytes([entry]), offset);
    }

    /// <summary>Must follow the deletion.</summary>
    public void Remove(KeyName name) => Record(name, Absent, Absent);

    public void Dispose()
    {
        using var file = _file;
        _file = null;
        if (file is not null)
            RandomAccess.FlushToDisk(file);
    }

    private static Entry Identify(KeyName name)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(name.Key.Span, hash);
        return new(BinaryPrimitives.ReadUInt64LittleEndian(hash) + (name.Database * 0x9E3779B97F4A7C15),
            BinaryPrimitives.ReadUInt64LittleEndian(hash[sizeof(ulong)..]), Absent, Absent);
    }

    private void Remember(ulong replaced)
    {
        if (_replaced.Count >= ReplacedMax)
        {
            (_replaced, _replacedEarlier) = (_replacedEarlier, _replaced);
            _replaced.Clear();
        }
        _replaced.Add(replaced);
    }

    /// <summary>For a new key, the offset is that of a free entry, or negative if the bucket is full.</summary>
    private Entry Find(KeyName name, out long offset)
    {
        if (_file is null)
            Open();
        var wanted = Identify(name);
        var (number, free) = ((long)(wanted.High & (ulong)(_bucketCount - 1)), -1);
        Read(number);
        for (var i = 0; i < _bucket.Length; i++)
        {
            if (_bucket[i].Latest == Absent)
            {
                free = i;
            }
            else if (_bucket[i].High == wanted.High && _bucket[i].Low == wanted.Low)
            {
                offset = (number * BucketBytes) + (i * EntryBytes);
                return _bucket[i];
            }
        }
        offset = free < 0 ? -1 : (number * BucketBytes) + (free * EntryBytes);
        return wanted;
    }

    private void Open()
    {
        _file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite);
        if (RandomAccess.GetLength(_file) == 0)
            RandomAccess.SetLength(_file, BucketBytes);
        var length = RandomAccess.GetLength(_file);
        _bucketCount = long.IsPow2(length) && length >= BucketBytes ? length / BucketBytes
            : throw new BackupException($"{path}: the file is corrupt; delete it, and use --restart");
    }

    private void Read(long number) =>
        RandomAccess.Read(_file!, MemoryMarshal.AsBytes(_bucket.AsSpan()), number * BucketBytes);

    private void Grow()
    {
        var temporary = path + ".tmp";
        using (var larger = File.OpenHandle(temporary, FileMode.Create, FileAccess.Write))
        {
            RandomAccess.SetLength(larger, 2 * _bucketCount * BucketBytes);
            for (var number = 0L; number < _bucketCount; number++)
            {
                Read(number);
                var halves = _bucket.Where(entry => entry.Latest != Absent)
                    .GroupBy(entry => (long)(entry.High & (ulong)((2 * _bucketCount) - 1)));
                foreach (var half in halves)
                    RandomAccess.Write(larger, MemoryMarshal.AsBytes<Entry>([.. half]), half.Key * BucketBytes);
            }
            RandomAccess.FlushToDisk(larger);
        }
        _file!.Dispose();
        _file = null;
        File.Move(temporary, path, overwrite: true);
    }

    /// <summary>A key is identified by 128 bits of its hash. The entry is free if it has no latest value.</summary>
    private readonly record struct Entry(ulong High, ulong Low, uint Previous, uint Latest)
    {
        public ulong With(uint fingerprint) => High ^ fingerprint;
    }
}
