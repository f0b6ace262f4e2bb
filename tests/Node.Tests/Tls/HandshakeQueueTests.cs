using ShardStore.Node.Network.Tls;

namespace ShardStore.Node.Tests.Tls;

public sealed class HandshakeQueueTests
{
    [Fact]
    public async Task The_newest_client_goes_first_and_those_that_waited_too_long_are_shed()
    {
        var queue = new HandshakeQueue(concurrencyMax: 1);
        using var deadline = new CancellationTokenSource();
        Assert.True(await queue.EnterAsync(CancellationToken.None));
        var oldest = queue.EnterAsync(deadline.Token);
        var middle = queue.EnterAsync(CancellationToken.None);
        var newest = queue.EnterAsync(CancellationToken.None);

        queue.Leave();
        Assert.True(await newest);
        Assert.False(middle.IsCompleted || oldest.IsCompleted);
        await deadline.CancelAsync();
        Assert.False(await oldest);
        queue.Leave();
        Assert.True(await middle);
        queue.Leave();
        Assert.True(queue.EnterAsync(CancellationToken.None).IsCompletedSuccessfully);
    }
}
