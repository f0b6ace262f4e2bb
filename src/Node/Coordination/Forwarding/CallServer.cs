using System.Collections.Concurrent;
using ShardStore.Engine;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Executes forwarded calls as if each came from a connection of its own, and answers a call when all of its
/// requests are complete. Owned by a loop.</summary>
internal sealed class CallServer(IRequestLoop host, Gateway gateway, ReplicaReads replicaReads)
{
    /// <summary>Once the replies of a call have this size, the sender has to ask for the rest again.</summary>
    public const int ReplyBytesMax = 8 << 20;

    /// <summary>The assumed size of a value that is too large, or too far away, to be read at once.</summary>
    public const int SlowReplyBytes = 1 << 20;

    private const int ReplyHeadBytesMax = 16;
    private const int SpareRequestsMax = 2048;

    private readonly CallOutbox _outbox = new(gateway.Messenger, MessageTopic.ForwardedReplies);
    private readonly ConcurrentQueue<ServedCall> _finished = new();
    private readonly Stack<ServedCall> _spare = new();
    private readonly RespArguments _scripts = new();
    private readonly FrameBuffer _release = new();
    private List<ServedCall>? _delayed;
    private Action? _answerFinished;
    private int _spareRequests;
    private int _isPosted;

    public void OnCalls(int fromNode, MessageReader message)
    {
        for (var loop = message.ReadInt(); message.HasMore;)
        {
            var call = _spare.TryPop(out var spare) ? spare
                : new ServedCall(this, new RequestSource(gateway.Router, host.Options.Loop), host.Options.Heap.Replies);
            _spareRequests -= call.Requests.Count;
            (call.Node, call.Loop, call.Id) = (fromNode, loop, message.ReadNumber());
            // The additional count keeps completions from finishing the call while it is being read.
            call.Open = 1 + (call.Count = message.ReadInt(ForwardedClient.BatchRequestsMax));
            Execute(call, ref message);
            if (Interlocked.Decrement(ref call.Open) == 0)
                Answer(call);
        }
        _outbox.Flush();
    }

    private void Execute(ServedCall call, ref MessageReader message)
    {
        var (nowMicros, level) = (host.NowMicros, gateway.Cluster.Map.Level);
        long room = gateway.Messenger.IsBackedUp(call.Node) ? 0 : ReplyBytesMax;
        for (var i = 0; i < call.Count; i++)
        {
            if (i == call.Requests.Count)
                call.Requests.Add(new ClientRequest(call));
            var request = call.Requests[i];
            CallCodec.ReadRequest(ref message, request, _scripts);
            (request.SubmittedMicros, request.Level) = (nowMicros, level);
            request.Reply.BytesMax = host.Admission.SmallestHeap.Replies.ReplyBytesMax;
            if (room > 0 && TryAccept(call, request))
            {
                room -= Submit(call, request);
                continue;
            }
            room = 0;
            request.Fail(RequestOutcome.Skipped);
        }
    }

    private bool TryAccept(ServedCall call, ClientRequest request)
    {
        if (!gateway.Hooks.TryAccept(call.Node, request, _scripts.List))
            return false;
        request.Script?.Range = gateway.Cluster.Map.Shard(request.ShardId)?.Range ?? default;
        return request.Script is not { Range.Id: 0 };
    }

    /// <summary>Returns the expected size of the reply.</summary>
    private int Submit(ServedCall call, ClientRequest request)
    {
        var isForFollower = request.Forwarding.IsForFollower;
        if ((!isForFollower || replicaReads.SuitsFollower(request)) && call.Source.TryRead(request, ReadProof.Deferred))
        {
            var bytes = request.Reply.Length;
            call.Source.Finish(request);
            return bytes;
        }
        if (isForFollower)
        {
            request.Fail(RequestOutcome.Skipped);
            return 0;
        }
        var expectedBytes = request.IsSlow ? SlowReplyBytes : 0;
        call.Source.Submit(request);
        return expectedBytes;
    }

    /// <summary>Any thread.</summary>
    private void OnFinished(ServedCall call)
    {
        _finished.Enqueue(call);
        if (Interlocked.Exchange(ref _isPosted, 1) == 0)
            host.Post(_answerFinished ??= AnswerFinished);
    }

    private void AnswerFinished()
    {
        Interlocked.Exchange(ref _isPosted, 0);
        while (_finished.TryDequeue(out var call))
            Answer(call);
        _outbox.Flush();
    }

    /// <summary>Replies count against the node's budget only as long as they stay here, so large ones wait until the
    /// connection can take them.</summary>
    private void Delay(ServedCall call)
    {
        if (_delayed is null)
            host.Ticked += _ => AnswerDelayed();
        (_delayed ??= []).Add(call);
    }

    private void AnswerDelayed()
    {
        if (_delayed!.Count == 0)
            return;
        var calls = _delayed.ToArray();
        _delayed.Clear();
        Array.ForEach(calls, Answer);
        _outbox.Flush();
    }

    private void Answer(ServedCall call)
    {
        long bytes = 0;
        for (var i = 0; i < call.Count; i++)
            bytes += call.Requests[i].Reply.Length + ReplyHeadBytesMax;
        if (bytes > SlowReplyBytes && gateway.Messenger.IsBackedUp(call.Node))
        {
            Delay(call);
            return;
        }
        var (message, nowMicros) = (_outbox.Begin(call.Node, call.Loop, call.Id, call.Count), host.NowMicros);
        message.GetSpan((int)Math.Min(bytes, Array.MaxLength / 2));
        HoldWaiter? waiter = null;
        for (var i = 0; i < call.Count; i++)
        {
            var request = call.Requests[i];
            if (request.Outcome.IsFinal)
                gateway.Hooks.OnServed(request, nowMicros);
            if (request.Forwarding.IsForFollower && request.Outcome.IsFinal)
                replicaReads.ServedCount++;
            // The sender must learn at once that its writes are committed, because it may hold other keys until then.
            var isHeld = request.Outcome == RequestOutcome.Answered && gateway.Holds.Delays(request);
            if (isHeld)
                gateway.Holds.Await(request, waiter ??= NewWaiter(call.Node, call.Loop, call.Id));
            CallCodec.WriteReply(message, request, isHeld);
            request.Release();
        }
        waiter?.Leave();
        if (bytes > SlowReplyBytes)
            _outbox.Flush();
        if (_spareRequests >= SpareRequestsMax)
            return;
        _spareRequests += call.Requests.Count;
        _spare.Push(call);
    }

    /// <summary>The message is sent from this loop, so that it follows the call's replies.</summary>
    private HoldWaiter NewWaiter(int node, int loop, long callId) => new(() => host.Post(() =>
    {
        _release.Reset();
        _release.WriteNumber(loop);
        _release.WriteNumber(callId);
        gateway.Messenger.Send(node, MessageTopic.RepliesReleased, _release.Written, isUrgent: false);
    }));

    private sealed class ServedCall(CallServer server, RequestSource source, ReplyBudget budget) : IRequestOwner
    {
        public int Open;

        public int Node { get; set; }
        public int Loop { get; set; }
        public long Id { get; set; }
        public int Count { get; set; }
        public List<ClientRequest> Requests { get; } = [];
        public RequestSource Source => source;

        public bool IsGone => false;

        public ReplyBudget ReplyBudget => budget;

        public void OnCompleted(ClientRequest request, int replyBytes)
        {
            if (Interlocked.Decrement(ref Open) == 0)
                server.OnFinished(this);
        }
    }
}
