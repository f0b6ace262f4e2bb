using ShardStore.Engine;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Transport;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Transport;

/// <summary>Empty frames go only to the peers whose failure a node must notice soon.</summary>
public sealed class QuietConnectionTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task An_unused_connection_carries_no_frames_until_its_peer_is_watched()
    {
        await using var first = new TestPeer(1, level: CommandLevel.Release14);
        await using var second = new TestPeer(2, level: CommandLevel.Release14);
        await ConnectAndOutlastWatchAsync(first, second);
        var frames = first.Transport.Counters.FramesSent;

        await FlushForAsync(first, 3 * TransportLimits.QuietMicrosMax);
        Assert.Equal(frames, first.Transport.Counters.FramesSent);

        await FlushUntilAsync(first, () =>
        {
            first.Sender.Watch(2);
            return first.Transport.Counters.FramesSent > frames;
        });
    }

    /// <summary>A relayed sample that is newer than this time makes a node count as alive.</summary>
    [Fact]
    public async Task A_peer_counts_as_heard_until_its_unused_connection_ends()
    {
        await using var first = new TestPeer(1, level: CommandLevel.Release14);
        long stoppedMicros;
        await using (var second = new TestPeer(2, level: CommandLevel.Release14))
        {
            await ConnectAndOutlastWatchAsync(first, second);
            await FlushUntilAsync(
                first, () => SystemClock.NowMicros - first.Transport.Link(2)!.Value.LastReceivedMicros > 1_000_000);
            stoppedMicros = SystemClock.NowMicros;
        }

        await FlushUntilAsync(first, () => first.Transport.Link(2) is { Connected: false });
        Assert.InRange(first.Transport.Link(2)!.Value.LastReceivedMicros, stoppedMicros, long.MaxValue);
    }

    [Theory]
    [InlineData(PeerMessenger.Channel, true)]
    [InlineData(PeerMessenger.TunnelChannel, true)]
    [InlineData(LinkTraffic.CopyChannel, false)]
    public void Only_forwarding_makes_a_node_watch_the_receiver(ulong channel, bool isWatched)
    {
        var queue = new PeerQueue(new TransportCounters());
        var beforeMicros = SystemClock.NowMicros;

        queue.TryAddBulk(channel, [1]);

        Assert.Equal(isWatched, queue.IsFrameDue(beforeMicros));
        Assert.False(queue.IsFrameDue(SystemClock.NowMicros + TransportLimits.WatchMicros));
    }

    /// <summary>Only one of them dials, so that no second connection replaces the first.</summary>
    private static async Task ConnectAndOutlastWatchAsync(TestPeer first, TestPeer second)
    {
        first.Transport.SetPeers([second.Address]);
        await FlushUntilAsync(first, () => first.Transport.Link(2) is { Connected: true });
        await FlushForAsync(first, TransportLimits.WatchMicros + TransportLimits.QuietMicrosMax);
    }

    private static Task FlushForAsync(TestPeer peer, long micros)
    {
        var untilMicros = SystemClock.NowMicros + micros;
        return FlushUntilAsync(peer, () => SystemClock.NowMicros > untilMicros);
    }

    private static Task FlushUntilAsync(TestPeer peer, Func<bool> isDone) => Waiting.UntilAsync(
        () =>
        {
            var wasDone = isDone();
            peer.Sender.Flush();
            return wasDone;
        },
        s_patience, () => $"{peer.Transport.Counters.FramesSent} frames were sent");
}
