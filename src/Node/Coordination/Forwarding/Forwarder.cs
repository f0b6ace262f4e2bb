using ShardStore.Engine;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Sends the calls of one loop's <see cref="ForwardedClient"/>s, and gives up on a call when its reply is lost
/// or its shard has another leader. Owned by the loop.</summary>
internal sealed class Forwarder
{
    /// <summary>After a leader transfer, the previous leader still answers what it has accepted. That takes this long,
    /// and a round trip each for the call and for its commit.</summary>
    private const long GraceMicros = 200_000;

    /// <summary>A slow command is not repeated while its node responds, but the wait must end at some time.</summary>
    private const long CallMicrosMax = 120_000_000;

    private readonly Gateway _gateway;
    private readonly CallOutbox _outbox;
    private readonly Dictionary<long, Call> _calls = [];
    private readonly Dictionary<long, HeldReplies> _heldCalls = [];
    private readonly Queue<ForwardedClient> _ready = new();
    private readonly List<ForwardedClient> _paused = [];
    private readonly RespArguments _scripts = new();
    private readonly Action _run;
    private readonly Func<ClientRequest, bool> _tryDelay;
    private long _lastCallId;

    public Forwarder(IRequestLoop loop, Gateway gateway, ReadBoard replicas)
    {
        (Loop, _gateway, _run, _tryDelay) = (loop, gateway, Run, replicas.Holds.DelayerFor(loop.Post));
        _outbox = new CallOutbox(gateway.Messenger, MessageTopic.ForwardedCalls);
        // Both must differ from those of other loops, other nodes and this node's earlier processes.
        Lanes = new WriteLanes(loop.NextSeed());
        _lastCallId = (long)(loop.NextSeed() >> 16);
        ReplicaReads = new ReplicaReads(loop, gateway, replicas);
        ReadOrder = new ReadOrder(replicas);
        Rules = new BatchRules(gateway.Contended);
        Leaders = new LeaderFinder(gateway);
        Followers = new ZoneFollowers(gateway, Leaders);
        loop.Ticked += Tick;
    }

    public IRequestLoop Loop { get; }
    public WriteLanes Lanes { get; }
    public LeaderFinder Leaders { get; }
    public ReplicaReads ReplicaReads { get; }
    public ReadOrder ReadOrder { get; }
    public ZoneFollowers Followers { get; }
    public ShardMap Map => _gateway.Cluster.Map;
    public Gateway Gateway => _gateway;

    public long ForwardedCount { get; private set; }
    public long RetryCount { get; set; }

    // The clients share these, and use them only within one step.
    public BatchRules Rules { get; }
    public Dictionary<int, int> LastWriteOfShard { get; } = [];
    public FrameBuffer Message { get; } = new();

    /// <summary>Lets the client send in this turn, or at the next tick if it is to pause.</summary>
    public void Schedule(ForwardedClient client, bool afterPause = false)
    {
        if (afterPause)
        {
            _paused.Add(client);
            return;
        }
        if (_ready.Count == 0)
            Loop.Post(_run);
        _ready.Enqueue(client);
    }

    /// <summary>Starts a call, whose requests must be written next. Returns null if the node is backed up.</summary>
    public FrameBuffer? BeginCall(ForwardedClient client, int node, int count)
    {
        if (_gateway.Messenger.IsBackedUp(node))
            return null;
        ForwardedCount += count;
        _calls.Add(++_lastCallId, new Call(client, node, count, _gateway.Messenger.EpochOf(node), Loop.NowMicros));
        return _outbox.Begin(node, Loop.Options.Loop, _lastCallId, count);
    }

    public void Write(FrameBuffer message, ClientRequest request, bool isRetry)
    {
        _scripts.Clear();
        if (request.Script is not null)
            _gateway.Hooks.DescribeScripts(request, withSources: isRetry, _scripts);
        CallCodec.WriteRequest(message, request, _scripts.List);
    }

    public void OnReplies(MessageReader message)
    {
        for (message.ReadInt(); message.HasMore;)
        {
            var (id, count) = (message.ReadNumber(), message.ReadInt());
            if (_calls.TryGetValue(id, out var call) && call.Count == count)
            {
                if (call.Client.ReadReplies(call.Node, ref message) is { } held)
                    _heldCalls.Add(id, held);
                End(id, call);
                continue;
            }
            for (; count > 0; count--)
                CallCodec.ReadReply(ref message, request: null, Map);
        }
    }

    /// <summary>Completes a request on this loop, once the node that has served it no longer holds its keys.</summary>
    public void Complete(ClientRequest request, HeldReplies? heldByPeer)
    {
        if (request.Spec is TransactionStep step && !step.MayWait(request.Arguments.List))
            CompleteWithoutWaiting(request, heldByPeer);
        else if (heldByPeer is not null)
            heldByPeer.Complete(request);
        else if (request.Forwarding.WasForwarded || !_tryDelay(request))
            request.Complete();
    }

    public void OnRepliesReleased(MessageReader message)
    {
        message.ReadInt();
        if (_heldCalls.Remove(message.ReadNumber(), out var held))
            held.Release();
    }

    /// <summary>The group's other writes may be waiting for the locks of the step's transaction, so a held key is a
    /// conflict.</summary>
    private void CompleteWithoutWaiting(ClientRequest step, HeldReplies? heldByPeer)
    {
        step.Forwarding.HasMetHold = heldByPeer is not null
            || (step is { Forwarding.WasForwarded: false, IsError: false } && _gateway.Holds.Delays(step));
        step.Complete();
    }

    private void Run()
    {
        Leaders.Refresh();
        while (_ready.TryDequeue(out var client))
            client.Send();
        Lanes.EndTurn();
        _outbox.Flush();
    }

    private void Tick(long nowMicros)
    {
        foreach (var client in _paused)
            Schedule(client);
        _paused.Clear();
        foreach (var (id, held) in _heldCalls)
        {
            // No key is held for longer, so the message was lost.
            if (nowMicros - held.SinceMicros > 1000L * Loop.Options.HoldMsMax && _heldCalls.Remove(id))
                held.Release();
        }
        foreach (var (id, call) in _calls)
        {
            var age = nowMicros - call.SentMicros;
            if (call.Epoch != _gateway.Messenger.EpochOf(call.Node) || age > CallMicrosMax
                || (age > GraceMicros && age > GraceMicros + (2 * _gateway.Messenger.RoundTripMicros(call.Node))
                    && (_gateway.Cluster.IsDown(call.Node) || call.Client.HasLeaderLeft(call.Node)
                        || call.Client.IsFollowerLate(call.Node, age - GraceMicros))))
                End(id, call);
        }
    }

    private void End(long id, Call call)
    {
        _calls.Remove(id);
        call.Client.OnCallEnded();
    }

    private readonly record struct Call(ForwardedClient Client, int Node, int Count, int Epoch, long SentMicros);
}
