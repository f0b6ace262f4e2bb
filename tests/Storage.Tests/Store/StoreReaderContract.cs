using System.Text;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

/// <summary>What a reader of every engine must do.</summary>
public abstract class StoreReaderContract : IDisposable
{
    protected RecordBuffer Buffer { get; } = new();

    protected abstract IStoreEngine Engine { get; }

    protected abstract string Root { get; }

    public abstract void Dispose();

    [Fact]
    public void A_reader_sees_each_write()
    {
        using IKeyValueStore store = Engine.Create(Root + "/a");
        using IStoreReader reader = store.OpenReader();
        Assert.Equal(StoreRead.Missing, reader.TryRead(KeySpace.User, "k"u8, Buffer, false));
        store.Put(KeySpace.User, "k"u8, "first"u8, 123, 7);
        AssertFound(reader, "k"u8, "first", 123, 7);
        Assert.Equal(StoreRead.Missing, reader.TryRead(KeySpace.Session, "k"u8, Buffer, false));
        store.Put(KeySpace.User, "k"u8, "other"u8, 0, 8);
        AssertFound(reader, "k"u8, "other", 0, 8);
        store.Put(KeySpace.User, "k"u8, [], 0, 9);
        AssertFound(reader, "k"u8, "", 0, 9);
        store.Delete(KeySpace.User, "k"u8, 10);
        Assert.Equal(StoreRead.Missing, reader.TryRead(KeySpace.User, "k"u8, Buffer, false));
        Assert.Throws<ArgumentException>(() => reader.TryRead(KeySpace.User, new byte[65_536], Buffer, false));
    }

    [Theory]
    [InlineData(61_441, StoreRead.Found)]
    [InlineData(262_144, StoreRead.Found)]
    [InlineData(262_145, StoreRead.Slow)]
    public void A_long_value_is_left_to_who_may_wait(int length, StoreRead withoutWaiting)
    {
        using IKeyValueStore store = Engine.Create(Root + "/a");
        using IStoreReader reader = store.OpenReader();
        byte[] value = new byte[length];
        new Random(length).NextBytes(value);
        store.Put(KeySpace.User, "k"u8, value, 5, 1);
        Assert.Equal(withoutWaiting, reader.TryRead(KeySpace.User, "k"u8, Buffer, false));
        Assert.Equal(StoreRead.Found, reader.TryRead(KeySpace.User, "k"u8, Buffer, true));
        Assert.True(Buffer.Value.SequenceEqual(value));
        Assert.Equal(5, Buffer.ExpireAtMs);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(0, 1)]
    [InlineData(61_439, 61_441)]
    [InlineData(61_440, 122_880)]
    [InlineData(999_999, 2_000_000)]
    [InlineData(1_000_000, 2_000_000)]
    public void A_range_of_a_long_value_is_read_without_the_rest(int start, int end)
    {
        using IKeyValueStore store = Engine.Create(Root + "/a");
        using IStoreReader reader = store.OpenReader();
        byte[] value = new byte[1_000_000];
        new Random(start).NextBytes(value);
        store.Put(KeySpace.User, "k"u8, value, 5, 1);
        ValueRange wanted = new(start, end);
        foreach (IRecordReader records in (IRecordReader[])[store, new WithoutWaiting(reader)])
        {
            Assert.True(Buffer.TryRead(records, KeySpace.User, "k"u8, wanted));
            Assert.Equal((value.Length, 5, 1UL), (Buffer.WholeLength, Buffer.ExpireAtMs, Buffer.Sequence));
            Assert.True(Buffer.Holds(wanted.Within(value.Length)));
            Assert.True(Buffer.Value.SequenceEqual(value.AsSpan(Buffer.Start, Buffer.Length)));
            Assert.InRange(Buffer.Length, 0, start == end ? 0 : 120 << 10);
        }
    }

    [Fact]
    public void A_reader_goes_on_through_checkpoints_and_ends_with_a_clearing()
    {
        using IKeyValueStore store = Engine.Create(Root + "/a");
        store.Put(KeySpace.User, "k"u8, "v"u8, 0, 1);
        store.Put(KeySpace.Session, "s"u8, "v"u8, 0, 1);
        using IStoreReader reader = store.OpenReader();
        for (ulong round = 1; round < 5; round++)
        {
            store.Checkpoint(round);
            AssertFound(reader, "k"u8, "v", 0, 1);
        }
        store.Clear(5);
        Assert.Equal(StoreRead.Unsure, reader.TryRead(KeySpace.User, "k"u8, Buffer, true));
        Assert.Equal(StoreRead.Unsure, reader.TryRead(KeySpace.Session, "s"u8, Buffer, true));
        using IStoreReader next = store.OpenReader();
        Assert.Equal(StoreRead.Missing, next.TryRead(KeySpace.User, "k"u8, Buffer, true));
        Assert.Equal(StoreRead.Found, next.TryRead(KeySpace.Session, "s"u8, Buffer, true));
    }

    [Fact]
    public void A_reader_that_outlives_its_store_says_so()
    {
        IKeyValueStore store = Engine.Create(Root + "/a");
        store.Put(KeySpace.User, "k"u8, "v"u8, 0, 1);
        IStoreReader closed = store.OpenReader();
        closed.Dispose();
        closed.Dispose();
        Assert.Equal(StoreRead.Unsure, closed.TryRead(KeySpace.User, "k"u8, Buffer, true));
        IStoreReader reader = store.OpenReader();
        store.Dispose();
        Assert.Equal(StoreRead.Unsure, reader.TryRead(KeySpace.User, "k"u8, Buffer, true));
        reader.Dispose();
    }

    [Fact]
    public void Readers_beside_a_writer_see_nothing_that_was_never_written()
    {
        Random random = TestSeed.NewRandom();
        using IKeyValueStore store = Engine.Create(Root + "/a");
        ReaderStress stress = new(store, random, readers: 3);
        stress.Run(TimeSpan.FromSeconds(3));
        Assert.True(stress.Found > ReaderStress.FoundMin, $"only {stress.Found} reads found something");
    }

    protected void AssertFound(
        IStoreReader reader, ReadOnlySpan<byte> key, string value, long expireAtMs, ulong sequence)
    {
        Assert.Equal(StoreRead.Found, reader.TryRead(KeySpace.User, key, Buffer, false));
        Assert.Equal(value, Encoding.UTF8.GetString(Buffer.Value));
        Assert.Equal(expireAtMs, Buffer.ExpireAtMs);
        Assert.Equal(sequence, Buffer.Sequence);
    }

    private sealed class WithoutWaiting(IStoreReader reader) : IRecordReader
    {
        public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into) =>
            reader.TryRead(space, key, into, mayWait: false) == StoreRead.Found;
    }
}
