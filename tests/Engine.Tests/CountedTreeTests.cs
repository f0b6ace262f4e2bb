using System.Text;
using ShardStore.Tests.Fakes;

namespace ShardStore.Engine.Tests;

public sealed class CountedTreeTests
{
    private readonly DictionaryStore _store = new();
    private readonly ShardContext _context;

    public CountedTreeTests() =>
        _context = new ShardContext(new Keyspace(_store) { Pages = new() }, seed: 0, valueBytesMax: 1 << 20);

    /// <summary>A long common prefix makes the separators long, and so the tree tall. The longest keys and values
    /// are read in two steps.</summary>
    [Theory]
    [InlineData(1, 0, 20)]
    [InlineData(2, 0, 1500)]
    [InlineData(3, 150, 100)]
    [InlineData(4, 2000, 10)]
    [InlineData(5, 0, 40_000)]
    [InlineData(6, 17_000, 10)]
    public void A_tree_with_keys_agrees_with_a_sorted_list(int seed, int prefixBytes, int valueBytesMax)
    {
        var (random, model) = (new Random(seed), new List<(string Key, string Value)>());
        var byKey = Comparer<(string Key, string)>.Create((left, right) => string.CompareOrdinal(left.Key, right.Key));
        Exercise(random, model, (tree, grows) =>
        {
            var entry = (Key: new string('k', prefixBytes) + random.Next(5000), Value: Value(random, valueBytesMax));
            var place = model.BinarySearch(entry, byKey);
            Assert.Equal((place >= 0, place < 0 ? ~place : place), (tree.Find(Bytes(entry.Key), out var rank), rank));
            if (place >= 0)
                model.RemoveAt(place);
            if (grows)
                model.Insert((int)rank, entry);
            var existed = grows ? !tree.Set(Bytes(entry.Key), Bytes(entry.Value)) : tree.Remove(Bytes(entry.Key));
            Assert.Equal(place >= 0, existed);
        });
    }

    [Theory]
    [InlineData(1, 10)]
    [InlineData(2, 1500)]
    [InlineData(3, 40_000)]
    public void A_tree_without_keys_agrees_with_a_list(int seed, int valueBytesMax)
    {
        var (random, model) = (new Random(seed), new List<(string Key, string Value)>());
        Exercise(random, model, (tree, grows) =>
        {
            var rank = Math.Clamp(random.Next(-model.Count, 2 * model.Count), 0, model.Count);
            if (grows)
            {
                model.Insert(rank, ("", Value(random, valueBytesMax)));
                tree.InsertAt(rank, Bytes(model[rank].Value));
            }
            else if (rank < model.Count)
            {
                model[rank] = ("", Value(random, valueBytesMax));
                tree.ReplaceAt(rank, Bytes(model[rank].Value));
            }
        });
    }

    [Fact]
    public void Pushes_fill_their_pages_and_scattered_removals_free_them()
    {
        Edit(tree =>
        {
            for (var i = 0; i < 20_000; i++)
                tree.InsertAt(i % 2 == 0 ? 0 : i, new byte[18]);
        });
        Assert.InRange(_store.LiveBytes, 400_000, 425_000);

        var random = new Random(1);
        Edit(tree =>
        {
            while (tree.Count > 1_000)
                tree.RemoveRange(random.NextInt64(tree.Count), 1);
        });
        Assert.InRange(_store.LiveBytes, 20_000, 30_000);
    }

    private static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);

    private static string Value(Random random, int bytesMax) => new((char)random.Next('a', 'z'), random.Next(bytesMax));

    /// <summary>Grows the tree and then shrinks it to nothing, which must leave no record behind.</summary>
    private void Exercise(Random random, List<(string Key, string Value)> model, Action<CountedTree, bool> change)
    {
        for (var round = 0; round < 400 || model.Count > 0; round++)
        {
            Edit(tree =>
            {
                for (var i = random.Next(30); i > 0; i--)
                    change(tree, random.Next(10) < (round < 400 ? 8 : 1));
                var count = Math.Min(model.Count, random.Next(round < 400 ? 4 : 40));
                var start = Math.Clamp(random.Next(-200, model.Count + 200), 0, model.Count - count);
                model.RemoveRange(start, count);
                tree.RemoveRange(start, count);
            });
            if (round % 50 == 0)
            {
                Edit(tree => Assert.True(model.SequenceEqual(Enumerable.Range(0, (int)tree.Count).Select(rank =>
                    (Encoding.ASCII.GetString(tree[rank].Key), Encoding.ASCII.GetString(tree[rank].Value))))));
            }
        }
        Assert.Equal(0, _store.LiveBytes);
    }

    private void Edit(Action<CountedTree> edit)
    {
        _context.Keys.Version++;
        var collection = _context.Open("k"u8, KeyType.List);
        edit(collection.Elements);
        collection.Save("k"u8, []);
        _context.EndCommand();
    }
}
