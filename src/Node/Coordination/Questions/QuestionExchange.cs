using System.Text.Json;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Transport;
using ShardStore.Storage;

namespace ShardStore.Node.Coordination.Questions;

/// <summary>Asks other nodes <see cref="Question{TRequest,TReply}">questions</see>, and answers theirs. Owned by the
/// first loop, on which every callback runs exactly once.</summary>
public sealed class QuestionExchange(int self, IClock clock, IPeerTransport transport, ulong seed)
{
    public const ulong RequestChannel = 2;
    public const ulong ReplyChannel = 3;
    public const int DefaultTimeoutSeconds = 5;
    private const int WaitingMax = 10_000;
    private readonly Dictionary<ControlKind, Action<ControlRequest, Action<ControlReply>>> _handlers = [];
    private readonly Dictionary<ulong, Waiting> _waiting = [];

    // The ids start at a random number, so that a reply to this node's previous process matches none of them.
    private ulong _nextId = seed;

    /// <summary>Must be called before the node's loops start.</summary>
    public void Serve<TRequest, TReply>(
        Question<TRequest, TReply> question, Action<TRequest, Action<Answer<TReply>>> answer) =>
        Handle(question.Kind, (request, done) =>
            answer(question.ReadRequest(request), reply => done(question.WriteReply(reply))));

    /// <summary>The same for a question that is answered at once.</summary>
    public void Serve<TRequest, TReply>(Question<TRequest, TReply> question, Func<TRequest, Answer<TReply>> answer) =>
        Serve(question, (request, done) => done(answer(request)));

    /// <summary>Asks a node. If that is this node, it answers without a deadline, and possibly at once.</summary>
    public void Ask<TRequest, TReply>(
        int node, Question<TRequest, TReply> question, TRequest request, Action<Answer<TReply>> done,
        int timeoutSeconds = DefaultTimeoutSeconds) =>
        Send(node, question.WriteRequest(request), reply => done(question.ReadReply(reply)), timeoutSeconds);

    /// <summary>Asks several nodes at once, and returns their answers in the same order.</summary>
    public void Gather<TRequest, TReply>(
        IEnumerable<int> nodes, Question<TRequest, TReply> question, TRequest request,
        Action<(int Node, Answer<TReply> Answer)[]> done, int timeoutSeconds = DefaultTimeoutSeconds)
    {
        var answers = nodes.Select(node => (Node: node, Answer: default(Answer<TReply>))).ToArray();
        var (message, left) = (question.WriteRequest(request), answers.Length);
        if (left == 0)
            done(answers);
        foreach (var place in Enumerable.Range(0, answers.Length))
        {
            Send(answers[place].Node, message, reply =>
            {
                answers[place].Answer = question.ReadReply(reply);
                if (--left == 0)
                    done(answers);
            }, timeoutSeconds);
        }
    }

    /// <summary>Receives the bytes of one of the two channels.</summary>
    public void OnBulk(int fromNode, ulong channel, ReadOnlyMemory<byte> bytes)
    {
        if (channel == RequestChannel)
        {
            if (Read(bytes, ControlJson.Default.ControlRequest) is { } request)
                Dispatch(request, reply => Reply(fromNode, reply with { Id = request.Id }));
        }
        else if (Read(bytes, ControlJson.Default.ControlReply) is { } reply
            && _waiting.TryGetValue(reply.Id, out var waiting) && waiting.Node == fromNode
            && _waiting.Remove(reply.Id))
        {
            waiting.Done(reply);
        }
    }

    public void Tick(long nowMicros)
    {
        foreach (var (id, waiting) in _waiting.ToArray())
        {
            if (waiting.SentMicros + (waiting.TimeoutSeconds * 1_000_000L) > nowMicros || !_waiting.Remove(id))
                continue;
            var failure = ControlReply.Failure($"no answer within {waiting.TimeoutSeconds} s");
            waiting.Done(failure with { MayBeDone = true, IsUnanswered = true });
        }
    }

    /// <summary>For callers that encode and decode a question off the loop.</summary>
    internal void Handle(ControlKind kind, Action<ControlRequest, Action<ControlReply>> handler) =>
        Invariant.Check(_handlers.TryAdd(kind, handler), "a question has one handler");

    /// <inheritdoc cref="Handle"/>
    internal void Send(
        int node, ControlRequest request, Action<ControlReply> done, int timeoutSeconds = DefaultTimeoutSeconds)
    {
        request = request with { Id = ++_nextId };
        if (node == self)
        {
            Dispatch(request, done);
            return;
        }
        var bytes = JsonSerializer.SerializeToUtf8Bytes(request, ControlJson.Default.ControlRequest);
        if (_waiting.Count >= WaitingMax || !transport.SendBulk(node, RequestChannel, bytes))
            done(ControlReply.Failure($"node {node} cannot be reached") with { IsUnanswered = true });
        else
            _waiting[request.Id] = new Waiting(node, done, clock.MonotonicMicros, timeoutSeconds);
    }

    private void Dispatch(ControlRequest request, Action<ControlReply> done)
    {
        if (_handlers.TryGetValue(request.Kind, out var handler))
            handler(request, done);
        else
            done(ControlReply.Failure($"unknown request {request.Kind}"));
    }

    /// <summary>If the reply cannot be sent, the other node times out and asks again.</summary>
    private void Reply(int node, ControlReply reply) => transport.SendBulk(
        node, ReplyChannel, JsonSerializer.SerializeToUtf8Bytes(reply, ControlJson.Default.ControlReply));

    internal static T? Read<T>(ReadOnlyMemory<byte> bytes, System.Text.Json.Serialization.Metadata.JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(bytes.Span, type);
        }
        catch (Exception error) when (error is JsonException or NotSupportedException)
        {
            // A peer of another version may say what this one does not know, or leave out which command it is (which
            // the reader calls not supported); the asker times out.
            return null;
        }
    }

    private readonly record struct Waiting(int Node, Action<ControlReply> Done, long SentMicros, int TimeoutSeconds);
}
