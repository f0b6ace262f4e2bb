using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using ShardStore.Client;

namespace ShardStore.Extensions.Tests.Hosting;

public class OptionsTests
{
    [Theory]
    [InlineData("Deadline", "5 days", "ShardStore:Deadline is '5 days', not a duration such as 500ms")]
    [InlineData("Deadline", "5", "ShardStore:Deadline is '5', not a duration such as 500ms")]
    [InlineData("Deadline", "2h",
        "ShardStore: Deadline 02:00:00 is out of range; it must be from 00:00:00.0010000 to 01:00:00")]
    [InlineData("AttemptsMax", "0", "ShardStore: AttemptsMax 0 is out of range; it must be from 1 to 1000")]
    [InlineData("AttemptsMax", "many", "ShardStore:AttemptsMax is 'many', not a whole number")]
    [InlineData("Tls", "yes", "ShardStore:Tls is 'yes', not true or false")]
    [InlineData("Deadlne", "5s", "ShardStore:Deadlne is not a known setting; the settings are Endpoints, User")]
    [InlineData("Endpoints", "db:99999", "ShardStore: endpoint 'db:99999' is not host:port with a port from")]
    [InlineData("Endpoints", "", "ShardStore: Endpoints is empty; at least one host:port is needed")]
    public async Task An_application_does_not_start_with_a_wrong_setting_and_says_which(
        string name, string value, string text)
    {
        using var host = HostOf(new() { ["ShardStore:Endpoints"] = "db:7001", [$"ShardStore:{name}"] = value });
        var refused = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());
        Assert.StartsWith(text, refused.Message);
    }

    [Fact]
    public void A_connection_string_gives_endpoints_and_settings()
    {
        var options = OptionsOf("db1:6379, db2:6379,Password=a=b; c,user=app,name=web,ssl=true,defaultDatabase=2,");
        Assert.Equal(["db1:6379", "db2:6379"], options.Endpoints);
        Assert.Equal(
            ("a=b; c", "app", "web", 2), (options.Password, options.User, options.ClientName, options.Database));
        Assert.NotNull(options.Tls);
    }

    [Theory]
    [InlineData("db,pasword=sesame", "'pasword' is not a known setting; the settings are password, user")]
    [InlineData("db,password=open,sesame", "a value cannot contain a comma")]
    [InlineData("db,ssl=yes", "ssl is 'yes', not true or false")]
    [InlineData("db,defaultDatabase=one", "defaultDatabase is 'one', not a whole number")]
    public void A_wrong_connection_string_is_rejected_without_its_password(string connection, string text)
    {
        var refused = Assert.Throws<OptionsValidationException>(() => OptionsOf(connection));
        Assert.Contains(text, refused.Message);
        Assert.DoesNotContain("sesame", refused.Message);
    }

    [Fact]
    public async Task Settings_are_taken_as_they_are_usually_written()
    {
        using var host = HostOf(new()
        {
            ["ShardStore:endpoints:0"] = "redis://db1:7001/",
            ["ShardStore:endpoints:1"] = " db2, [::1]:7003 ;::1",
            ["ShardStore:Deadline"] = "750ms",
            ["ShardStore:ConnectTimeout"] = "00:00:03",
            ["ShardStore:BackoffMax"] = "1.5 s",
            ["ShardStore:Tls"] = "True",
        });
        // The cluster is not there: an application starts without it.
        await host.StartAsync();
        var options = host.Services.GetRequiredService<IOptions<ShardStoreOptions>>().Value.ToClientOptions();
        Assert.Equal(
            ["db1:7001", "db2:7001", "[::1]:7003", "[::1]:7001"],
            options.Endpoints.Select(text => NodeAddress.Parse(text).ToString()));
        TimeSpan[] times = [options.Deadline, options.ConnectTimeout, options.BackoffMax];
        Assert.Equal([750, 3000, 1500], times.Select(time => time.TotalMilliseconds));
        Assert.NotNull(options.Tls);
        await host.StopAsync();
    }

    [Fact]
    public async Task One_text_is_enough_and_the_client_is_closed_with_the_application()
    {
        var host = HostOf(new() { ["ShardStore"] = "127.0.0.1:1" });
        await host.StartAsync();
        var client = host.Services.GetRequiredService<ShardStoreClient>();
        host.Dispose();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.GetAsync("k").AsTask());
    }

    [Fact]
    public void Clusters_with_keys_have_clients_of_their_own()
    {
        using var services = new ServiceCollection()
            .AddShardStore("127.0.0.1:1")
            .AddKeyedShardStore("orders", options => options.Endpoints = ["127.0.0.1:2"])
            .BuildServiceProvider();
        var plain = services.GetRequiredService<ShardStoreClient>();
        var orders = services.GetRequiredKeyedService<ShardStoreClient>("orders");
        Assert.NotSame(plain, orders);
        Assert.Same(orders, services.GetRequiredKeyedService<ShardStoreClient>("orders"));
    }

    private static ClientOptions OptionsOf(string connection)
    {
        using var services = new ServiceCollection().AddShardStore(connection).BuildServiceProvider();
        return services.GetRequiredService<IOptions<ShardStoreOptions>>().Value.ToClientOptions();
    }

    private static IHost HostOf(Dictionary<string, string?> settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection(settings);
        builder.Services.AddShardStore(builder.Configuration.GetSection("ShardStore"));
        return builder.Build();
    }
}
