using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Resp;

namespace ShardStore.Tests.Nodes;

/// <summary>The admin API of whichever node answers.</summary>
internal sealed class AdminApi(IReadOnlyList<string> endpoints) : IDisposable
{
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(5) };

    public AdminApi(IReadOnlyList<int> ports) : this([.. ports.Select(port => $"127.0.0.1:{port}")])
    {
    }

    public Task<ClusterView> ClusterAsync() => GetAsync<ClusterView>("cluster");

    public Task<TopologyView> TopologyAsync() => GetAsync<TopologyView>("topology");

    public Task<NodeView[]> NodesAsync() => GetAsync<NodeView[]>("nodes");

    public Task<ShardView[]> ShardsAsync() => GetAsync<ShardView[]>("shards");

    public async Task<ShardView> ShardAsync(int shard) => (await ShardsAsync()).Single(view => view.Id == shard);

    public async Task<ShardView> ShardOfAsync(string key)
    {
        var slot = HashSlot.Of(Encoding.ASCII.GetBytes(key));
        return (await ShardsAsync()).First(shard => shard.FirstSlot <= slot && slot <= shard.LastSlot);
    }

    public Task<EventView[]> EventsAsync() => GetAsync<EventView[]>("events");

    public Task<AlertView[]> AlertsAsync() => GetAsync<AlertView[]>("alerts");

    public Task<ChangeStreamView[]> ChangeStreamsAsync() => GetAsync<ChangeStreamView[]>("changes");

    public Task<TenantView[]> TenantsAsync() => GetAsync<TenantView[]>("tenants");

    public Task<CostView> CostsAsync() => GetAsync<CostView>("costs");

    public Task<ModelView> ModelAsync() => GetAsync<ModelView>("model");

    /// <summary>None while nobody has decided yet.</summary>
    public Task<IReadOnlyList<ForecastView>> ForecastsAsync() => OfControllerAsync<ForecastView>("forecasts");

    /// <summary>None while nobody has decided yet.</summary>
    public Task<IReadOnlyList<RecommendationView>> RecommendationsAsync() =>
        OfControllerAsync<RecommendationView>("recommendations");

    public Task<EndedRecommendationView[]> OutcomesAsync() =>
        GetAsync<EndedRecommendationView[]>("recommendations/history");

    /// <summary>Why a shard stays or moves; empty while nobody has decided yet.</summary>
    public async Task<string> WhyAsync(int shard)
    {
        using var answer = await FirstAsync(endpoint => _http.GetAsync(Url(endpoint, $"why/{shard}")));
        return await answer.Content.ReadAsStringAsync();
    }

    /// <summary>The same in sentences: where it is, then why.</summary>
    public async Task<IReadOnlyList<string>> SentencesAsync(int shard) =>
        (await TryGetAsync<WhyView>($"why/{shard}"))?.Sentences ?? [];

    public Task<ContinuousBackupView> BackupAsync() => GetAsync<ContinuousBackupView>("backups/continuous");

    /// <summary>Waits until the continuous backup can restore the present.</summary>
    public async Task AwaitBackupAsync()
    {
        var view = await BackupAsync();
        var wantedMs = view.UnixMs;
        await Waiting.UntilAsync(
            async () => (view = await BackupAsync()).Windows is [.., var last]
                && last.ToUnixMs >= wantedMs,
            LiveCluster.ReadyTimeout, () => $"{view}");
    }

    /// <summary>Null while there is no controller.</summary>
    public Task<ScalingView?> ScalingAsync() => TryGetAsync<ScalingView>("scaling");

    public Task<ReshardsView> ReshardsAsync() => GetAsync<ReshardsView>("reshards");

    public Task<MigrationView[]> MigrationsAsync() => GetAsync<MigrationView[]>("migrations");

    /// <summary>None while nobody has decided yet, or nobody answers.</summary>
    public Task<IReadOnlyList<NodeForecastView>> NodeForecastsAsync() =>
        OfControllerAsync<NodeForecastView>("forecasts/nodes");

    public Task<SeriesView[]> SeriesAsync(string query) => GetAsync<SeriesView[]>($"series?{query}");

    public Task<MigrationView> MigrationAsync(long id) => GetAsync<MigrationView>($"migrations/{id}");

    /// <summary>Replaces the policy in force, whatever its version.</summary>
    public async Task SetPolicyAsync(string document)
    {
        using var parsed = JsonDocument.Parse(document);
        while (true)
        {
            var policy = new PolicyView((await GetAsync<PolicyView>("policy")).Version, parsed.RootElement);
            using var answer = await FirstAsync(endpoint => _http.PutAsJsonAsync(
                Url(endpoint, "policy"), policy, JsonSerializerOptions.Web));
            if (answer.IsSuccessStatusCode)
                return;
            // A new cluster stores its first policy a moment after it is ready.
            var isOvertaken = (await GetAsync<PolicyView>("policy")).Version > policy.Version;
            Assert.True(isOvertaken, await answer.Content.ReadAsStringAsync());
        }
    }

    /// <summary>False when the move was refused, or nobody could be asked.</summary>
    public async Task<bool> TryMigrateAsync(int shard, string from, string to)
    {
        try
        {
            using var answer = await PostMigrationAsync(shard, from, to);
            return answer.IsSuccessStatusCode;
        }
        catch (IOException)
        {
            return false;
        }
    }

    public async Task<MigrationView> MigrateAsync(int shard, string from, string to)
    {
        using var answer = await PostMigrationAsync(shard, from, to);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        return JsonSerializer.Deserialize<MigrationView>(text, JsonSerializerOptions.Web)!;
    }

    public async Task ReshardAsync(ReshardRequest request, TimeSpan? timeout = null, Action<ReshardView>? onPoll = null)
    {
        if (await TryReshardAsync(request, timeout, onPoll) is { } reason)
            Assert.Fail($"the {request.Kind} failed: {reason}");
    }

    /// <summary>Runs a split or merge to its end. Returns why it was refused or has failed, or null.</summary>
    public async Task<string?> TryReshardAsync(
        ReshardRequest request, TimeSpan? timeout = null, Action<ReshardView>? onPoll = null)
    {
        using var answer = await FirstAsync(endpoint => _http.PostAsJsonAsync(
            Url(endpoint, "reshards"), request, JsonSerializerOptions.Web));
        if (!answer.IsSuccessStatusCode)
            return await answer.Content.ReadAsStringAsync();
        var view = (await answer.Content.ReadFromJsonAsync<ReshardView>(JsonSerializerOptions.Web))!;
        await Waiting.UntilAsync(
            async () =>
            {
                view = await GetAsync<ReshardView>($"reshards/{view.Id}");
                onPoll?.Invoke(view);
                return view.EndedUnixMs is not null;
            },
            timeout ?? LiveCluster.ReadyTimeout, () => $"{view}");
        return view.Error;
    }

    public async Task DrainAsync(string node)
    {
        using var answer = await FirstAsync(endpoint => _http.PostAsync(Url(endpoint, $"nodes/{node}/drain"), null));
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
    }

    public async Task UndrainAsync(string node)
    {
        using var answer = await FirstAsync(endpoint => _http.DeleteAsync(Url(endpoint, $"nodes/{node}/drain")));
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
    }

    private Task<HttpResponseMessage> PostMigrationAsync(int shard, string from, string to) =>
        FirstAsync(endpoint => _http.PostAsJsonAsync(
            Url(endpoint, "migrations"), new MigrateRequest(shard, from, to), JsonSerializerOptions.Web));

    public void Dispose() => _http.Dispose();

    private async Task<IReadOnlyList<T>> OfControllerAsync<T>(string path) => await TryGetAsync<T[]>(path) ?? [];

    private async Task<T?> TryGetAsync<T>(string path)
        where T : class
    {
        try
        {
            using var answer = await FirstAsync(endpoint => _http.GetAsync(Url(endpoint, path)));
            return answer.IsSuccessStatusCode
                ? await answer.Content.ReadFromJsonAsync<T>(JsonSerializerOptions.Web)
                : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    private async Task<T> GetAsync<T>(string path)
    {
        using var answer = await ReadAsync(path);
        var text = await answer.Content.ReadAsStringAsync();
        // Of a node that has just started, or has no leader to ask.
        if (answer.StatusCode == System.Net.HttpStatusCode.ServiceUnavailable)
            throw new IOException($"{path}: {text}");
        Assert.True(answer.IsSuccessStatusCode, $"{path}: {text}");
        return JsonSerializer.Deserialize<T>(text, JsonSerializerOptions.Web)!;
    }

    /// <summary>The timeout is short in order to skip a paused node. A busy machine can exceed it for all nodes, and
    /// a node whose first loop stalls answers 503.</summary>
    private async Task<HttpResponseMessage> ReadAsync(string path, int retries = 3)
    {
        try
        {
            var answer = await FirstAsync(endpoint => _http.GetAsync(Url(endpoint, path)));
            if (answer.StatusCode != System.Net.HttpStatusCode.ServiceUnavailable || retries == 0)
                return answer;
            answer.Dispose();
            return await ReadAsync(path, retries - 1);
        }
        catch (IOException failure) when (failure.InnerException is TaskCanceledException && retries > 0)
        {
            return await ReadAsync(path, retries - 1);
        }
    }

    /// <summary>Some nodes may be down, that is what the tests are about; a node that is up may not know yet.</summary>
    private async Task<HttpResponseMessage> FirstAsync(Func<string, Task<HttpResponseMessage>> ask)
    {
        Exception? failure = null;
        HttpResponseMessage? refusal = null;
        foreach (var endpoint in endpoints)
        {
            try
            {
                var answer = await ask(endpoint);
                if (answer.IsSuccessStatusCode)
                    return answer;
                refusal = answer;
            }
            catch (Exception unreachable) when (unreachable is HttpRequestException or TaskCanceledException)
            {
                failure = unreachable;
            }
        }
        return refusal ?? throw new IOException("no node's admin API answers", failure);
    }

    private static Uri Url(string endpoint, string path) => new($"http://{endpoint}/api/v1/{path}");
}
