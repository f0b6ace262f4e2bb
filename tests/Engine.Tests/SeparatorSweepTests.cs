using System.Text;
using ShardStore.Storage;

namespace ShardStore.Engine.Tests;

public sealed class SeparatorSweepTests
{
    private const string Mark = "Zq7mArK";

    private readonly Replicas _shard = new();

    [Theory]
    [InlineData("zadd k 0 {0}", "zrem k {0}", "zrange k 0 -1")]
    [InlineData("xgroup createconsumer k g {0}", "xgroup delconsumer k g {0}", "xinfo consumers k g")]
    [InlineData("json.set k $.{0} 1", "json.del k $.{0}", "json.get k")]
    public void No_record_keeps_the_name_of_a_removed_member(string add, string remove, string read)
    {
        _shard.Write(add[0] switch { 'x' => "xgroup create k g $ mkstream", 'j' => "json.set k $ {}", _ => "del k" });
        Fill(add, remove);
        var content = _shard.Read(read);
        Assert.True(HasMark());

        Sweep(_ => { });

        Assert.Equal(content, _shard.Read(read));
        Assert.False(HasMark());
    }

    [Fact]
    public void A_second_sweep_writes_nothing()
    {
        Fill("zadd k 0 {0}", "zrem k {0}");
        Assert.True(HasMark());
        Sweep(_ => { });
        var index = _shard.Index;

        Sweep(_ => { });

        Assert.Equal(index, _shard.Index);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void A_collection_is_swept_although_it_is_written_renamed_and_swapped_meanwhile(int seed)
    {
        var (random, key, database, renames) = (new Random(seed), "{k}0", 0, 0);
        _shard.Write([.. Enumerable.Range(0, 1000).Select(n => $"set other{n} v")]);
        Fill("zadd {{k}}0 0 {0}", "zrem {{k}}0 {0}");
        var members = Enumerable.Range(0, 600).Select(Kept).ToHashSet();
        Assert.True(HasMark());

        Sweep(step =>
        {
            var member = Kept(random.Next(600));
            Assert.Equal(":1", Write(members.Remove(member) || !members.Add(member)
                ? $"zrem {key} {member}" : $"zadd {key} 0 {member}"));
            if (step < 40 && random.Next(3) == 0)
                Assert.Equal("+OK", Write($"rename {key} {key = $"{{k}}{++renames}"}"));
            if (step < 60 && random.Next(5) == 0)
                Assert.Equal("+OK", Write($"swapdb {database} {database = 1 - database}"));
        });

        Assert.False(HasMark());
        Assert.All(members, member => Assert.Equal(":1", Write($"zrem {key} {member}")));
        Assert.Equal(":0", Write($"zcard {key}"));

        string Write(string line)
        {
            var request = Replicas.Request(line);
            request.Database = database;
            return _shard.Write([request])[0];
        }
    }

    private static string Kept(int group) => $"m{group:d4}a{new string('x', 40)}";

    /// <summary>Marked members lie between the kept ones, and differ only after the mark.</summary>
    private void Fill(string add, string remove)
    {
        for (var group = 0; group < 600; group++)
            _shard.Write([.. Marked(group).Append(Kept(group)).Select(name => string.Format(null, add, name))]);
        for (var group = 0; group < 600; group++)
            _shard.Write([.. Marked(group).Select(name => string.Format(null, remove, name))]);

        static IEnumerable<string> Marked(int group) => Enumerable.Range(0, 4).Select(n => $"m{group:d4}{Mark}{n}");
    }

    private void Sweep(Action<int> betweenSteps)
    {
        using var sweep = new SeparatorSweep(_shard.Leader, _shard.Leader.VersionAt(_shard.Index + 1));
        for (var step = 0; !sweep.IsDone; step++)
        {
            Assert.InRange(step, 0, 10_000);
            var command = sweep.Step();
            betweenSteps(step);
            if (command is not null)
                Assert.Equal(["+OK"], _shard.Write([command]));
        }
        Assert.True(_shard.AreEqual);
    }

    private bool HasMark()
    {
        var search = new MarkSearch();
        _shard.Follower.Store.ComputeContentHash(search);
        return search.IsFound;
    }

    private sealed class MarkSearch : IRecordVisitor
    {
        public bool IsFound { get; private set; }

        public void Visit(
            KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence) =>
            IsFound |= value.IndexOf(Encoding.ASCII.GetBytes(Mark)) >= 0;
    }
}
