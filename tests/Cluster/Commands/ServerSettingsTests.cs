using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Commands;

public sealed class ServerSettingsTests
{
    [Fact]
    public async Task Parameters_given_as_options_take_effect_from_the_start()
    {
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape
        {
            Nodes = 1,
            Replicas = 1,
            Shards = 1,
            More = ["--notify-keyspace-events", "Ex", "--maxmemory", "1mb", "--log-level", "warning"],
        });
        using var client = await cluster.ConnectAsync();
        using var subscriber = await cluster.ConnectAsync();
        subscriber.Call("subscribe __keyevent@0__:expired");
        Assert.Equal("+OK", client.Call("set job 1 px 1"));
        Assert.Equal("[\"message\", \"__keyevent@0__:expired\", \"job\"]", subscriber.Read());

        Assert.Equal(":2000001", client.Call("setrange big 2000000 x"));
        await Waiting.UntilAsync(
            () => client.Call("set k v").StartsWith("-OOM ", StringComparison.Ordinal), LiveCluster.ReadyTimeout,
            () => "writes are still accepted above maxmemory");

        Assert.Equal("[\"loglevel\", \"warning\"]", client.Call("config get loglevel"));
        Assert.DoesNotContain(" info: ", cluster[0].Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_invalid_parameter_is_refused_with_its_value_and_what_is_allowed()
    {
        var (exitCode, _, errors) = await InProcessCommand.RunAsync("dev", "--maxmemory", "5x");
        Assert.Equal(2, exitCode);
        Assert.Contains("--maxmemory '5x' (from the command line): must be a number of bytes", errors);
    }
}
