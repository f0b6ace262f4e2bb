using System.Buffers;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Raft;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Nodes;

/// <summary>One life of a node on the simulated network. Messages travel as the bytes of the real codec.</summary>
public sealed class SimulatedTransport(SimulatedWorld world, SimulatedNetwork network, SimulatedNode self, int nodes)
    : IPeerTransport
{
    private const long ClockMicros = 500_000;
    // Who has been told the time, and when it is due again: first on a connection, then twice a second.
    private readonly (IPeerReceiver? Told, long DueMicros)[] _clocks = new (IPeerReceiver?, long)[nodes + 1];
    private readonly FrameBuffer[] _frames = [.. Enumerable.Range(0, nodes + 1).Select(_ => new FrameBuffer())];
    private readonly ArrayBufferWriter<byte> _block = new();

    /// <summary>Where a node's inbox is, if its process runs.</summary>
    public required Func<int, IPeerReceiver?> Inbox { get; init; }

    /// <summary>If null, the process takes no samples, and its frames carry only its time.</summary>
    public IUtilizationSource? Samples { get; set; }

    public void Send(int toNode, ulong group, in Message message)
    {
        network.OnMessage?.Invoke(self.Number, toNode, group);
        if (toNode > nodes || !network.IsConnected(self.Number, toNode) || network.Mute.Contains((self.Number, group)))
            return;
        if (!network.Deaf.Contains((toNode, group)))
            RaftMessageCodec.Write(_frames[toNode], group, message);
        else if (Samples is not null)
            SendFrame(toNode);
    }

    public bool SendBulk(int toNode, ulong channel, ReadOnlyMemory<byte> bytes)
    {
        if (!network.IsConnected(self.Number, toNode))
            return false;
        var copy = bytes.ToArray();
        var from = self.Number;
        // Bulk bytes are only for the process that the connection led to.
        var receiver = Inbox(toNode);
        if (channel == PeerMessenger.TunnelChannel)
            network.SendTunneled(from, toNode, LateMicros, Arrive);
        else
            network.Send(from, toNode, mayGetLost: false, LateMicros, Arrive);
        return true;

        void Arrive()
        {
            world.Trace.Add((ulong)copy.Length);
            if (receiver is not null && receiver == Inbox(toNode))
                receiver.OnBulk(from, channel, copy);
        }
    }

    public void Flush()
    {
        for (var to = 1; to <= nodes; to++)
        {
            if (_frames[to].Length > 0)
                SendFrame(to);
        }
    }

    public PeerLink? Link(int node) => node == 0 ? null : new(network.IsConnected(self.Number, node), 500, 0, 0)
    {
        MinRttMicros = 500,
        RttSampledMicros = long.MaxValue,
    };

    /// <summary>Some messages are answered as they arrive, but nothing leaves a process while it is stopped.</summary>
    private long LateMicros => Math.Max(self.Clock.StallMicros, self.Clock.StoppedUntilMicros - world.NowMicros);

    private void SendFrame(int to)
    {
        var (frame, block) = (_frames[to].Memory.ToArray(), TakeUtilization(to));
        _frames[to].Reset();
        network.Send(self.Number, to, mayGetLost: true, self.Clock.StallMicros, () =>
        {
            if (block.Length > 0 && Inbox(to) is { } inbox)
            {
                _clocks[to] = (inbox, world.NowMicros + ClockMicros);
                inbox.OnUtilization(self.Number, block);
            }
            Deliver(self.Number, to, frame);
        });
    }

    private byte[] TakeUtilization(int to)
    {
        var (told, dueMicros) = _clocks[to];
        _block.ResetWrittenCount();
        if (Samples is not null)
        {
            if (told != Inbox(to))
                Samples.OnConnected(to);
            Samples.TryTake(to, _block);
        }
        else if ((world.NowMicros >= dueMicros || told != Inbox(to)) && self.Time is { } time)
        {
            ClockBlock.Write(time.Reading, _block);
        }
        return _block.WrittenSpan.ToArray();
    }

    private void Deliver(int from, int to, byte[] frame)
    {
        var inbox = Inbox(to);
        ReadOnlySpan<byte> unread = frame;
        while (!unread.IsEmpty)
        {
            var item = RaftMessageCodec.Read(ref unread);
            inbox?.OnMessages(from, [item]);
            world.Trace.Add(((ulong)item.Message.Type << 32) ^ (uint)((from << 8) | to));
            world.Trace.Add(item.Message.Term.Value ^ (item.Message.Index.Value << 20));
        }
    }
}
