using ShardStore.Node.Network.Transport;
using ShardStore.Raft;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Transport;

/// <summary>A leader publishes its commit index and withdraws its lease after it has handed its messages to the
/// transport. If one of them left sooner, a follower could serve a write that the leader's other loops still lack.
/// </summary>
public sealed class LoopTransportTests
{
    private const ulong OtherLoop = 1000;

    [Theory]
    [InlineData(1, TransportLimits.FrameBytesTarget)]
    [InlineData(9, TransportLimits.FrameBytesTarget / 4)]
    [InlineData(1, 100)]
    public async Task Messages_leave_only_when_their_own_loop_flushes_and_keep_their_order(int count, int bytes)
    {
        await using var leader = new TestPeer(1);
        await using var follower = new TestPeer(2);
        // If both dialed, one connection would be closed with what was sent on it.
        leader.Transport.SetPeers([follower.Address]);
        await Waiting.UntilAsync(
            () => leader.Transport.Link(2) is { Connected: true }, TimeSpan.FromSeconds(60), () => "no connection");
        var (stalled, other, received) = (leader.Sender, leader.Transport.ForLoop(), follower.Receiver);
        LogEntry[] entries = [new(new LogIndex(2), new Term(1), EntryKind.Command, new byte[bytes])];
        List<Message> turn =
        [
            TestMessages.Heartbeat(0),
            .. Enumerable.Range(1, count).Select(i => TestMessages.Heartbeat((ulong)i) with { Entries = entries }),
            TestMessages.Heartbeat((ulong)count + 1),
        ];
        turn.ForEach(message => stalled.Send(2, group: 1, message));

        other.Send(2, group: 2, TestMessages.Heartbeat(OtherLoop));
        other.Flush();
        await received.Until(() => Arrived().Contains(OtherLoop), "the message of the other loop");
        Assert.Equal([OtherLoop], Arrived());

        stalled.Flush();
        await received.Until(() => received.Messages.Count > turn.Count, "the messages of the turn");
        Assert.Equal([OtherLoop, .. turn.Select(message => message.Context)], Arrived());

        List<ulong> Arrived() => [.. received.Messages.Select(each => each.Message.Message.Context)];
    }
}
