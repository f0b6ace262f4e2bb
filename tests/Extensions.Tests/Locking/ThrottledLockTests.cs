using System.Text;
using ShardStore.Client;
using ShardStore.Extensions.Locking;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Extensions.Tests.Locking;

public sealed class ThrottledLockTests
{
    private const string Policy =
        """{"format": 1, "tenants": [{"name": "app", "users": ["app"], "unitsMax": 200, "excess": "error"}]}""";

    /// <summary>Storing it leaves a debt of most of a second.</summary>
    private static readonly string s_large = new('v', 65_000);

    /// <summary>With one attempt for each call, the lock has to repeat its calls itself.</summary>
    [Fact]
    public async Task A_lock_is_taken_and_released_although_its_tenant_is_throttled()
    {
        await using var cluster = await LiveCluster.StartAsync(new() { Nodes = 1, Shards = 1 });
        using var admin = await cluster.ConnectAsync();
        Assert.Equal("+OK", admin.Call("acl setuser app on >secret ~* +@all"));
        using var http = new HttpClient();
        using var policy = new StringContent($$"""{"document": {{Policy}} }""", Encoding.UTF8, "application/json");
        (await http.PutAsync(new Uri($"http://127.0.0.1:{cluster.AdminPorts[0]}/api/v1/policy"), policy))
            .EnsureSuccessStatusCode().Dispose();
        var options = new ClientOptions
        {
            Endpoints = cluster.Endpoints,
            User = "app",
            Password = "secret",
            Deadline = LiveCluster.ReadyTimeout,
            ConnectTimeout = TimeSpan.FromSeconds(30),
        };
        await using var patient = await ShardStoreClient.ConnectAsync(options with { AttemptsMax = 2 });
        await using var client = await ShardStoreClient.ConnectAsync(options with { AttemptsMax = 1 });

        await ExceedRateAsync();
        await using (await client.LockAsync("lock", new LockOptions { Expiry = TimeSpan.FromHours(1) }))
            await ExceedRateAsync();
        await using var again = await client.LockAsync("lock");

        await ExceedRateAsync();
        Assert.Equal(1, (await patient.IncrementAsync("count")).EnsureDone());

        Task ExceedRateAsync() => Waiting.UntilAsync(
            async () => (await patient.SetAsync("large", s_large)).IsDone && await client.SetAsync("small", "v")
                is { Outcome: KvOutcome.NotDone, Error.ErrorCode: "SHARDSTORE.THROTTLED" },
            LiveCluster.ReadyTimeout, () => "the tenant was not throttled");
    }

    [Fact]
    public async Task A_lock_is_released_although_writes_are_rejected_or_its_user_may_not_delete()
    {
        await using var cluster = await LiveCluster.StartAsync(new() { Nodes = 1, Shards = 1 });
        using var admin = await cluster.ConnectAsync();
        var options = new ClientOptions { Endpoints = cluster.Endpoints, Deadline = LiveCluster.ReadyTimeout };
        var hour = new LockOptions { Expiry = TimeSpan.FromHours(1) };
        await using var client = await ShardStoreClient.ConnectAsync(options);

        await using (await client.LockAsync("lock", hour))
        {
            admin.Pipeline($"set large {s_large[..10_000]}", "config set maxmemory 1");
            await Waiting.UntilAsync(
                async () => !(await client.SetAsync("small", "v")).IsDone, LiveCluster.ReadyTimeout,
                () => "writes are still accepted");
        }
        await UntilFreeAsync();

        admin.Pipeline("config set maxmemory 0", "acl setuser app on >secret ~* +@all -delifeq");
        await using var limited =
            await ShardStoreClient.ConnectAsync(options with { User = "app", Password = "secret" });
        await Waiting.UntilAsync(
            async () => (await limited.SetAsync("small", "v")).IsDone, LiveCluster.ReadyTimeout,
            () => "writes are still rejected");
        await (await limited.LockAsync("lock", hour)).DisposeAsync();
        await UntilFreeAsync();

        Task UntilFreeAsync() => Waiting.UntilAsync(
            async () => !await client.ExistsAsync("lock"), LiveCluster.ReadyTimeout, () => "the lock stays taken");
    }
}
