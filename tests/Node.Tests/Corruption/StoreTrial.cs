using System.Buffers;
using System.Text;
using ShardStore.Storage;

namespace ShardStore.Node.Tests.Corruption;

/// <summary>A store that is mostly on disk, with replaced, deleted, expiring and multi-part records of every key space.
/// Its segments may be sealed before the corruption, or after it.</summary>
internal sealed class StoreTrial(CorruptionTrial trial) : IRecordVisitor
{
    private const int Keys = 150;

    private static readonly KeySpace[] s_spaces = Enum.GetValues<KeySpace>();

    private readonly FasterStoreEngine _engine = new(new StoreOptions
    {
        TotalMemoryBytes = 1 << 20,
        MemoryBytes = 2 << 20,
        ReadCacheBytes = trial.Random.Next(2) * (64 << 10),
        SegmentBytes = 512 << 10,
        CompactionSlackBytes = trial.Random.Next(2) == 0 ? 64 << 10 : 8 << 20,
        MaySeal = true,
        Key = trial.Key,
    });

    private readonly Dictionary<string, (byte[] Value, long ExpireAtMs, ulong Sequence)> _model = [];
    private readonly HashSet<string> _visited = [];
    private readonly RecordBuffer _record = new();
    private ulong _sequence;
    private long _nowMs;

    private string StorePath => Path.Combine(trial.Folder, "store");

    public void Run()
    {
        using (var first = _engine.Create(StorePath))
        {
            Write(first, 300);
            Checkpoint(first);
            SometimesSeal(first);
        }
        if (!trial.IsRunning)
            trial.Corrupt("key:"u8);
        IKeyValueStore? opened = null;
        if (!trial.Try(() => opened = _engine.Open(StorePath, out _)))
            return;
        using var store = opened!;
        // These pages reach the disk before any checkpoint covers them. Opening has not read the sealed segments, so a
        // write may be the first to find their corruption.
        if (!trial.Try(() => Write(store, 200)))
            return;
        if (trial.IsRunning)
            trial.Corrupt("key:"u8);
        SometimesSeal(store);
        Read(store);
        trial.TryScrub(store.OpenScrub()!);
        // A node no longer uses a store after a failed write.
        if (!trial.Try(() => Write(store, 20)))
            return;
        for (var step = trial.Random.Next(3); step > 0; step--)
            store.Maintenance!.RunStep(isIdle: true);
        Read(store);
        if (trial.Try(() => Checkpoint(store)))
            Copy(store);
    }

    public void Visit(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        var name = Encoding.ASCII.GetString(key);
        Assert.True(_model.TryGetValue(name, out var expected), $"{name} should not exist");
        Assert.True((expected.ExpireAtMs, expected.Sequence) == (expireAtMs, sequence), $"{name} is outdated");
        Assert.True(value.IsEmpty || value.SequenceEqual(expected.Value), $"{name} has a wrong value");
        _visited.Add(name);
    }

    private static (KeySpace Space, string Name, byte[] Key) KeyOf(int number) =>
        (s_spaces[number % s_spaces.Length], $"key:{number}", Encoding.ASCII.GetBytes($"key:{number}"));

    private void Checkpoint(IKeyValueStore store) => store.WriteCheckpoint(new CheckpointState(_sequence, 1, [], 0));

    private void SometimesSeal(IKeyValueStore store)
    {
        for (var ticks = 2 * trial.Random.Next(2); ticks > 0; ticks--)
        {
            store.Maintenance!.Tick(_nowMs += 60_000);
            Assert.True(SpinWait.SpinUntil(() => !((FasterKeyValueStore)store).IsSealing, TimeSpan.FromMinutes(5)));
        }
    }

    private void Write(IKeyValueStore store, int count)
    {
        for (var random = trial.Random; count > 0; count--)
        {
            var (space, name, key) = KeyOf(random.Next(Keys));
            if (random.Next(5) == 0)
            {
                Assert.Equal(_model.Remove(name), store.Delete(space, key, ++_sequence));
                continue;
            }
            var value = trial.NewBytes(random.Next(40) == 0 ? 70_000 : random.Next(1, 5_000));
            _model[name] = (value, random.Next(2) * 1000, ++_sequence);
            store.Put(space, key, value, _model[name].ExpireAtMs, _sequence);
        }
    }

    /// <summary>Returns whether every read succeeded.</summary>
    private bool Read(IKeyValueStore store)
    {
        using var reader = store.OpenReader();
        var isComplete = true;
        foreach (var (space, name, key) in Enumerable.Range(0, Keys).Select(KeyOf))
        {
            if (reader.TryRead(space, key, _record, mayWait: true) is var read and not StoreRead.Unsure)
                Check(read == StoreRead.Found);
            isComplete &= trial.Try(() => Check(store.TryRead(space, key, _record)));

            void Check(bool isFound)
            {
                Assert.True(isFound == _model.ContainsKey(name), $"{name} was found: {isFound}");
                if (isFound)
                    Visit(space, key, _record.Value, _record.ExpireAtMs, _record.Sequence);
            }
        }
        return isComplete
            & Scan(_model.Count, () => store.Scan(0, int.MaxValue, this))
            & Scan(_model.Count, () => store.ScanKeys(default, int.MaxValue, this))
            & Scan(_model.Values.Count(each => each.ExpireAtMs > 0), () => store.FindExpired(1000, int.MaxValue, this));
    }

    private bool Scan(int expected, Action scan) => trial.Try(() =>
    {
        _visited.Clear();
        scan();
        Assert.Equal(expected, _visited.Count);
    });

    /// <summary>Replicas and both kinds of backup receive these chunks. If all can be read, they must restore.
    /// </summary>
    private void Copy(IKeyValueStore store)
    {
        using var source = store.OpenSnapshot()!;
        var (path, chunk) = (Path.Combine(trial.Folder, "copy"), new ArrayBufferWriter<byte>());
        using (var receiver = _engine.Receive(path))
        {
            for (var number = 0; number < source.ChunkCount; number++, chunk.ResetWrittenCount())
            {
                if (!trial.Try(() => source.ReadChunk(number, chunk)))
                {
                    Assert.NotNull(store.Damage);
                    return;
                }
                receiver.WriteChunk(number, chunk.WrittenSpan);
            }
            receiver.Complete();
        }
        using var copy = _engine.Open(path, out _);
        Assert.True(Read(copy), "the copy is corrupt");
        Assert.Equal(source.ContentHash, copy.ComputeContentHash());
    }
}
