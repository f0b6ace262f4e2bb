using System.Text.Json;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage;

namespace ShardStore.Node.Coordination.Questions;

/// <summary>Asks other nodes <see cref="Question{TRequest,TReply}">questions</see>, and answers theirs. Owned by the
/// first loop, on which every callback runs exactly once.</summary>
public sealed class QuestionExchange(
    int self, IClock clock, IPeerTransport transport, IBackground background, ulong seed)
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
        Question<TRequest, TReply> question, Action<TRequest, Action<Answer<TReply>>> answer)
    {
        Invariant.Check(_handlers.TryAdd(question.Kind, Handle), "a question has one handler");

        void Handle(ControlRequest message, Action<ControlReply> done)
        {
            Convert(question.IsLarge, () => question.ReadRequest(message), request => answer(request, Write), Refuse);

            void Write(Answer<TReply> reply) =>
                Convert(question.IsLarge, () => question.WriteReply(reply), done, Refuse);

            void Refuse(Exception failure) => done(ControlReply.Failure(failure.Message));
        }
    }

    /// <summary>The same for a question that is answered at once.</summary>
    public void Serve<TRequest, TReply>(Question<TRequest, TReply> question, Func<TRequest, Answer<TReply>> answer) =>
        Serve(question, (request, done) => done(answer(request)));

    /// <summary>Asks a node. If that is this node, it answers without a deadline, and possibly at once.</summary>
    public void Ask<TRequest, TReply>(
        int node, Question<TRequest, TReply> question, TRequest request, Action<Answer<TReply>> done,
        int timeoutSeconds = DefaultTimeoutSeconds)
    {
        Convert(
            question.IsLarge, () => question.WriteRequest(request),
            message => Send(node, message, Read, timeoutSeconds), Refuse);

        void Read(ControlReply reply) => Convert(question.IsLarge, () => question.ReadReply(reply), done, Refuse);

        void Refuse(Exception failure) => done(new Refusal(failure.Message) { MayBeDone = true });
    }

    /// <summary>Asks several nodes at once, and returns their answers in the same order.</summary>
    public void Gather<TRequest, TReply>(
        IEnumerable<int> nodes, Question<TRequest, TReply> question, TRequest request,
        Action<(int Node, Answer<TReply> Answer)[]> done, int timeoutSeconds = DefaultTimeoutSeconds) =>
        GatherEach(nodes.Select(node => (node, request)), question, done, timeoutSeconds);

    /// <summary>The same with a request for each node.</summary>
    public void GatherEach<TRequest, TReply>(
        IEnumerable<(int Node, TRequest Request)> requests, Question<TRequest, TReply> question,
        Action<(int Node, Answer<TReply> Answer)[]> done, int timeoutSeconds = DefaultTimeoutSeconds)
    {
        var asked = requests.ToArray();
        var answers = Array.ConvertAll(asked, each => (each.Node, Answer: default(Answer<TReply>)));
        var left = answers.Length;
        if (left == 0)
            done(answers);
        foreach (var place in Enumerable.Range(0, answers.Length))
        {
            Ask(asked[place].Node, question, asked[place].Request, answer =>
            {
                answers[place].Answer = answer;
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

    /// <summary>For callers on other threads, which convert a question themselves.</summary>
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

    private void Convert<T>(bool isLarge, Func<T> convert, Action<T> done, Action<Exception> failed)
    {
        if (isLarge)
            background.Compute(convert, done, failed);
        else
            done(convert());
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
