using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using ShardStore.Client;
using ShardStore.Extensions.Tests.Support;
using ShardStore.Tests;

namespace ShardStore.Extensions.Tests.Caching;

/// <summary>How long entries live is read from the cluster instead of waited for.</summary>
[Collection(SharedClusterCollection.Name)]
public sealed class CacheTests : IAsyncDisposable
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private readonly ShardStoreClient _client;
    private readonly ServiceProvider _services;
    private readonly IBufferDistributedCache _cache;

    public CacheTests(SharedCluster cluster)
    {
        _client = cluster.Client;
        _services = new ServiceCollection()
            .AddShardStore(cluster.Configure)
            .AddShardStoreCache(options => options.KeyPrefix = "cache:")
            .BuildServiceProvider();
        _cache = Assert.IsAssignableFrom<IBufferDistributedCache>(_services.GetRequiredService<IDistributedCache>());
    }

    public ValueTask DisposeAsync() => _services.DisposeAsync();

    [Fact]
    public async Task Any_bytes_come_back_by_every_way_to_read()
    {
        var value = Enumerable.Range(0, 100_000).Select(i => (byte)i).ToArray();
        var pieces = new ReadOnlySequence<byte>(value);
        await _cache.SetAsync("bytes", value, new DistributedCacheEntryOptions());
        Assert.Equal(value, await _cache.GetAsync("bytes"));
        Assert.Equal(value, _cache.Get("bytes"));
        await _cache.SetAsync("bytes", pieces, new DistributedCacheEntryOptions());
        var buffer = new ArrayBufferWriter<byte>();
        Assert.True(await _cache.TryGetAsync("bytes", buffer));
        Assert.True(_cache.TryGet("bytes", buffer));
        Assert.Equal([.. value, .. value], buffer.WrittenMemory.ToArray());
        Assert.True(await _client.ExistsAsync("cache:bytes"));
        await _cache.SetAsync("bytes", [], new DistributedCacheEntryOptions());
        Assert.Empty((await _cache.GetAsync("bytes"))!);
        await _cache.RemoveAsync("bytes");
        Assert.Null(await _cache.GetAsync("bytes"));
        Assert.False(await _cache.TryGetAsync("bytes", buffer));
        await _cache.RefreshAsync("bytes");
        Assert.False(await _client.ExistsAsync("cache:bytes"));
    }

    [Fact]
    public async Task An_entry_without_expiration_stays()
    {
        await _cache.SetAsync("stays", [1], new DistributedCacheEntryOptions());
        await _cache.GetAsync("stays");
        Assert.Equal(Timeout.InfiniteTimeSpan, await TimeToLiveAsync("stays"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_use_renews_a_sliding_expiration(bool byRefresh)
    {
        await _cache.SetAsync("slides", [1], new() { SlidingExpiration = 10 * Minute });
        Assert.InRange((await TimeToLiveAsync("slides"))!.Value, 9 * Minute, 10 * Minute);
        await PassTimeAsync("slides", Minute);
        if (byRefresh)
            await _cache.RefreshAsync("slides");
        else
            Assert.Equal([1], await _cache.GetAsync("slides"));
        Assert.InRange((await TimeToLiveAsync("slides"))!.Value, 9 * Minute, 10 * Minute);
    }

    [Fact]
    public async Task A_sliding_expiration_never_passes_the_absolute_one()
    {
        await _cache.SetAsync(
            "both", [1], new() { SlidingExpiration = 10 * Minute, AbsoluteExpirationRelativeToNow = 5 * Minute });
        Assert.InRange((await TimeToLiveAsync("both"))!.Value, 4 * Minute, 5 * Minute);
        await PassTimeAsync("both", Minute);
        await _cache.GetAsync("both");
        Assert.InRange((await TimeToLiveAsync("both"))!.Value, 4 * Minute, 5 * Minute);
    }

    [Fact]
    public async Task A_use_does_not_renew_an_absolute_expiration()
    {
        await _cache.SetAsync("ends", [1], new() { AbsoluteExpiration = DateTimeOffset.UtcNow + (5 * Minute) });
        await PassTimeAsync("ends", Minute);
        await _cache.GetAsync("ends");
        await _cache.RefreshAsync("ends");
        Assert.InRange((await TimeToLiveAsync("ends"))!.Value, TimeSpan.Zero, Minute);
    }

    [Fact]
    public async Task An_entry_is_gone_at_its_absolute_end_even_when_its_key_is_still_there()
    {
        await _cache.SetAsync("over", [1], new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromSeconds(5) });
        // As a use of a former entry may, when it overlaps with the new one.
        await _client.ExpireAsync("cache:over", Minute);
        await Waiting.UntilAsync(
            async () => await _cache.GetAsync("over") == null, SharedCluster.Deadline,
            () => "the entry is still there");
        Assert.True(await _client.ExistsAsync("cache:over"));
    }

    [Fact]
    public async Task Uses_that_overlap_with_a_new_value_never_shorten_its_life()
    {
        for (var round = 0; round < 50; round++)
        {
            await _cache.SetAsync("race", [1], new() { SlidingExpiration = Minute });
            var uses = Enumerable.Range(0, 8).Select(_ => _cache.GetAsync("race")).ToArray();
            await _cache.SetAsync("race", [2], new DistributedCacheEntryOptions());
            await Task.WhenAll(uses);
            Assert.Equal(Timeout.InfiniteTimeSpan, await TimeToLiveAsync("race"));
            Assert.Equal([2], await _cache.GetAsync("race"));
        }
    }

    [Fact]
    public async Task An_end_in_the_past_is_refused_and_foreign_data_is_no_entry()
    {
        var past = new DistributedCacheEntryOptions { AbsoluteExpiration = DateTimeOffset.UtcNow - Minute };
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => _cache.SetAsync("past", [1], past));
        await _client.SetAsync("cache:foreign", "a text that some other program keeps here");
        Assert.Null(await _cache.GetAsync("foreign"));
        await _cache.RefreshAsync("foreign");
        Assert.Equal(Timeout.InfiniteTimeSpan, await TimeToLiveAsync("foreign"));
    }

    private ValueTask<TimeSpan?> TimeToLiveAsync(string key) => _client.GetTimeToLiveAsync("cache:" + key);

    /// <summary>Leaves an entry as if it had not been used for so long that only <paramref name="left"/> is
    /// left.</summary>
    private async Task PassTimeAsync(string key, TimeSpan left) =>
        Assert.True((await _client.ExpireAsync("cache:" + key, left)).EnsureDone());
}
