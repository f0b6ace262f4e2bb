using System.Text.Json;
using ShardStore.Client;
using ShardStore.Cluster.Tests.Clients;

namespace ShardStore.Cluster.Tests.Types;

/// <summary>Every typed call of the SDK, against real nodes.</summary>
[Collection(ThreeNodesCollection.Name)]
public sealed class TypedClientTests(ThreeNodes nodes) : IDisposable
{
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(60);

    private readonly ShardStoreClient _client =
        ShardStoreClient.Create(new ClientOptions { Endpoints = nodes.Cluster.Endpoints, Deadline = s_long });

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task Hashes()
    {
        var hash = _client.Hash("typed:hash");
        await Returns(2, hash.SetManyAsync([new("a", "1"), new("b", "2")]));
        await Returns(true, hash.SetAsync("c", "3"));
        await Returns(false, hash.TryAddAsync("c", "4"));
        await Returns(6, hash.IncrementAsync("a", 5));
        await Returns(1, hash.RemoveAsync(["b", "none"]));
        await Returns(true, hash.ExpireAsync("a", TimeSpan.FromHours(1)));
        Assert.InRange((await hash.GetTimeToLiveAsync("a"))!.Value.TotalMinutes, 55, 60);
        await Returns(true, hash.PersistAsync("a"));
        Assert.Equal([new("a", "6"), new("c", "3")], await hash.GetAllAsync());
        Assert.Equal(await hash.GetAllAsync(), hash.ScanAsync().ToBlockingEnumerable());
        Assert.Equal([await hash.GetAsync("c"), default], await hash.GetManyAsync(["c", "b"]));
        Assert.Equal((2, false), (await hash.CountAsync(), await hash.ContainsAsync("b")));
        Assert.Equal("WRONGTYPE", (await _client.List("typed:hash").PopAsync()).Error?.ErrorCode);
    }

    [Fact]
    public async Task Documents()
    {
        var json = _client.Json("typed:json");
        var numbers = JsonSerializerOptions.Default.GetTypeInfo<long[]>();
        Assert.Empty(await json.QueryAsync("$", numbers));
        await Returns(true, json.SetAsync("$", """{"n":1,"old":true}"""));
        await Returns(false, json.SetAsync("$.n", "2", SetCondition.IfAbsent));
        await Returns(true, json.SetValueAsync("$.list", [long.MaxValue], numbers));
        await Returns(true, json.MergeAsync("$", """{"old":null}"""));
        await Returns([null, 2], json.AppendAsync("$.*", ["5"]));
        Assert.Equal(3, (await json.IncrementAsync("$.n", 2)).EnsureDone()[0].GetInt32());
        Assert.Equal([[long.MaxValue, 5]], await json.QueryAsync("$.list", numbers));
        await Returns(1, json.RemoveAsync("$.list"));
        Assert.Equal("""{"n":3}""", $"{await json.GetAsync()}");
    }

    [Fact]
    public async Task Filters()
    {
        var filter = _client.BloomFilter("typed:filter");
        await Returns(true, filter.CreateAsync(0.00001, capacity: 2, expansion: 0));
        await Returns(true, filter.AddAsync("a"));
        await Returns([false, true], filter.AddManyAsync(["a", "b", "c"]));
        Assert.True(await filter.MayContainManyAsync(["b", "c"]) is [true, false]);
        Assert.Equal((2, true), (await filter.CountAsync(), await filter.MayContainAsync("a")));
    }

    [Fact]
    public async Task Sets()
    {
        var (set, other) = (_client.Set("{typed}set"), "{typed}other");
        await Returns(500, set.AddAsync([.. Enumerable.Range(0, 500).Select(i => $"{i}")]));
        Assert.Equal(500, set.ScanAsync(new ScanOptions { PageSize = 50 }).ToBlockingEnumerable().Distinct().Count());
        await Returns(498, set.RemoveAsync([.. Enumerable.Range(2, 600).Select(i => $"{i}")]));
        await Returns(true, set.MoveAsync("0", other));
        Assert.Equal(2, (await set.UnionAsync([other])).Length);
        Assert.Empty(await set.IntersectAsync([other]));
        Assert.Equal(await set.GetAllAsync(), await set.ExceptAsync([other]));
        Assert.Equal((1, true), (await set.CountAsync(), await set.ContainsAsync("1")));
        await Returns<KvBytes?>("1", set.PopAsync());
    }

    [Fact]
    public async Task Lists()
    {
        var (list, done) = (_client.List("{typed}list"), _client.List("{typed}done"));
        var waiting = done.WaitAndPopAsync(s_long);
        await Returns(6, list.PushAsync(["a", "b", "c", "d", "e", "f"]));
        await Returns<KvBytes?>("a", list.MoveAsync("{typed}done"));
        await Returns<KvBytes?>("a", waiting);
        await Returns(null, done.WaitAndPopAsync(TimeSpan.Zero));
        await Returns<KvBytes?>("f", list.WaitAndMoveAsync("{typed}done", s_long, from: ListEnd.Right));
        await Returns<KvBytes?>("b", list.PopAsync());
        await Returns(true, list.SetAsync(-1, "x"));
        await Returns(1, list.RemoveAsync("d"));
        Assert.Equal(["c", "x"], await list.GetRangeAsync());
        await Returns(true, list.TrimAsync(1, -1));
        Assert.Equal((1, "x"), (await list.CountAsync(), $"{await list.GetAsync(0)}"));
    }

    [Fact]
    public async Task Sorted_sets()
    {
        var board = _client.SortedSet("typed:board");
        await Returns(4, board.AddAsync([new("a", 0.1), new("b", 2), new("c", 3), new("d", double.PositiveInfinity)]));
        await Returns(0.1 + 0.2, board.IncrementAsync("a", 0.2));
        Assert.Equal((2, 1), (await board.GetScoreAsync("b"), await board.GetRankAsync("c", descending: true)));
        Assert.Equal([new("c", 3)], await board.GetRangeByScoreAsync(1, 1e300, offset: 1));
        Assert.Equal(await board.GetRangeAsync(), board.ScanAsync().ToBlockingEnumerable());
        await Returns(new ScoredMember("d", double.PositiveInfinity), board.PopAsync(highest: true));
        await Returns(1, board.RemoveByScoreAsync(0, 1));
        await Returns(1, board.RemoveAsync(["b"]));
        await Returns(new ScoredMember("c", 3), board.WaitAndPopAsync(s_long));
        Assert.Equal(0, await board.CountAsync());
    }

    [Fact]
    public async Task Streams()
    {
        var stream = _client.Stream("typed:stream");
        var group = stream.Group("workers");
        await Returns(true, group.CreateAsync());
        var waiting = stream.WaitAndReadAsync("0", s_long);
        var id = (await stream.AddAsync([new("item", "42")])).EnsureDone();
        Assert.Equal([new("item", "42")], Assert.Single(await waiting).Fields);
        Assert.Equal(id, Assert.Single((await group.WaitAndReadAsync("a", s_long)).EnsureDone()).Id);
        Assert.Equal(id, Assert.Single((await group.ClaimAsync("b", TimeSpan.Zero)).EnsureDone().Entries).Id);
        await Returns(1, group.AcknowledgeAsync([id]));
        await Returns(true, group.DeleteAsync());
        Assert.Equal((1, id), (await stream.CountAsync(), (await stream.GetRangeAsync())[0].Id));
        await Returns(0, stream.RemoveAsync(["1-1"]));
        await Returns(1, stream.TrimAsync(0));
    }

    [Fact]
    public async Task Estimates_and_positions()
    {
        var (visitors, cities) = (_client.HyperLogLog("{typed}all"), _client.Geo("typed:cities"));
        await Returns(true, _client.HyperLogLog("{typed}day").AddAsync(["a", "b", "a"]));
        await Returns(true, visitors.MergeAsync(["{typed}day"]));
        Assert.Equal(2, await visitors.CountAsync());
        await Returns(true, cities.AddAsync("Paris", new(2.35, 48.86)));
        await Returns(true, cities.AddAsync("Berlin", new(13.40, 52.52)));
        Assert.Equal(48.86, (await cities.GetPositionAsync("Paris"))!.Value.Latitude, precision: 4);
        Assert.InRange((await cities.GetDistanceAsync("Paris", "Berlin"))!.Value, 870_000, 885_000);
        Assert.Equal(["Berlin", "Paris"], await cities.SearchAsync(new(12, 51), meters: 1e6));
    }

    [Fact]
    public async Task Scripts_and_functions()
    {
        const string add = "return redis.call('incrby', KEYS[1], ARGV[1])";
        var library = $"#!lua name=typed\nredis.register_function('add', function(KEYS, ARGV) {add} end)";
        await _client.ExecuteAsync(new RawCommand { Name = "FUNCTION", Arguments = ["LOAD", library], KeyIndex = -1 });
        Assert.Equal(2, (await _client.EvaluateAsync(add, ["typed:sum"], ["2"])).EnsureDone().Integer);
        Assert.Equal(5, (await _client.CallFunctionAsync("add", ["typed:sum"], ["3"])).EnsureDone().Integer);
        Assert.Equal(KvOutcome.Unknown, (await _client.EvaluateAsync(add, ["typed:sum"], ["x"])).Outcome);
    }

    private static async Task Returns<T>(T expected, ValueTask<KvResult<T>> write) =>
        Assert.Equal(expected, (await write).EnsureDone());
}
