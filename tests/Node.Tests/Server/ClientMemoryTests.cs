using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Tests.Commands;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Server;

public sealed class ClientMemoryTests
{
    private const int ValueBytes = 1 << 20;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Who_takes_nothing_while_memory_is_short_is_closed_and_the_others_go_on()
    {
        var limits = new ServerLimits { AllHeldBytesMax = 1 << 20, CrowdedSendSecondsMax = 1 };
        await using var cluster = LocalCluster.Start(limits: limits);
        using var stuck = await cluster.ConnectAsync();
        using var other = await cluster.ConnectAsync();
        other.Call($"setrange big {ValueBytes - 1} x");
        stuck.SendRaw(string.Concat(Enumerable.Repeat("get big\r\n", 80)));
        await UntilAsync(() => Figure(other, "evicted_clients") == 1);
        Assert.Equal(ValueBytes + 2, other.Call("get big").Length);
        Assert.Equal(1, Figure(other, "connected_clients"));
        Assert.InRange(Figure(other, "clients_bytes"), 0, 1000);
    }

    [Fact]
    public async Task A_transaction_that_grows_too_large_is_refused_while_it_is_queued()
    {
        await using var cluster = LocalCluster.Start(limits: new ServerLimits { QueuedBytesMax = 1000 });
        using var client = await cluster.ConnectAsync();
        client.Call("multi");
        Assert.Equal("+QUEUED", client.Call("set a " + new string('x', 900)));
        Assert.Equal("-ERR a transaction can contain at most 1000 bytes", client.Call("set a " + new string('x', 900)));
        Assert.StartsWith("-EXECABORT", client.Call("exec"), StringComparison.Ordinal);
        client.Call("multi");
        Assert.Equal("+QUEUED", client.Call("set a " + new string('x', 900)));
        Assert.Equal("[+OK]", client.Call("exec"));
    }

    private static long Figure(RespClient client, string name)
    {
        var info = client.Call("info");
        var at = info.IndexOf(name + ":", StringComparison.Ordinal) + name.Length + 1;
        return long.Parse(info[at..info.IndexOf('\r', at)]);
    }

    private static async Task UntilAsync(Func<bool> holds)
    {
        using var deadline = new CancellationTokenSource(s_patience);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!holds())
            await pace.WaitForNextTickAsync(deadline.Token);
    }
}
