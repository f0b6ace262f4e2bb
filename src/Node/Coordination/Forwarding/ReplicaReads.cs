using System.Runtime.InteropServices;
using ShardStore.Engine;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Waits for reads that it has given to <see cref="ReplicaReads"/>.</summary>
internal interface IReadWaiter
{
    /// <summary>Called once for each leader. A read that was served has the outcome
    /// <see cref="RequestOutcome.Answered"/>, and the others were skipped.</summary>
    void OnReadsEnded(ReadOnlySpan<ClientRequest> reads);
}

/// <summary>Lets local followers serve the reads of one loop's standalone connections, and those that other nodes of
/// the zone send. In each turn, one message asks a peer for the commit indexes of the shards with waiting reads, and it
/// answers under its leases. The reads are linearizable, because the question leaves after they have arrived and the
/// follower must have applied the index. Nothing waits for a follower: what it cannot serve at once is forwarded. Owned
/// by the loop.
/// <code>question: senderLoop id (shard readsServed)*
/// answer: receiverLoop id index*</code></summary>
internal sealed class ReplicaReads(IRequestLoop loop, ReadBoard replicas, PeerMessenger messenger, long firstId)
{
    /// <summary>A question counts as lost when it is this much later than a round trip. It is not repeated: its reads
    /// are forwarded, which also finds a new leader.</summary>
    private const long PatienceMicros = 200_000;

    private readonly List<Question> _unsent = [];
    private readonly Dictionary<long, Question> _sent = [];
    private readonly Stack<Question> _spare = new();
    private readonly FrameBuffer _message = new();
    private ShardState[] _shards = [];
    private long _lastId = firstId;

    public long ServedCount { get; private set; }

    /// <summary>
    /// Costly reads stay with the leader, where the balancer can move them. So do those of a client that caches,
    /// because only the leader reports changes.
    /// </summary>
    public static bool IsSimple(ClientRequest request) =>
        request is { IsWrite: false, Options.WatchesKeys: false, Slot: >= 0, Spec.ReadsKeysOnly: true }
        && request.Spec.Has(CommandFlags.Fast);

    public bool Accepts(ClientRequest request) => IsSimple(request) && Features.ReplicaReads.IsEnabledAt(request.Level)
        && replicas.Find(request.ShardId)?.ExpectsReadIndex() == true;

    /// <summary>Adds a read to the question for its leader. A waiter must add all its reads before the next one does.
    /// </summary>
    public void Add(IReadWaiter waiter, int leader, ClientRequest read)
    {
        var question = QuestionFor(leader);
        if (question.Waiters is [.., var (last, count)] && last == waiter)
            question.Waiters[^1] = (waiter, count + 1);
        else
            question.Waiters.Add((waiter, 1));
        question.Reads.Add(read);
        if (read.ShardId >= _shards.Length)
            Array.Resize(ref _shards, 2 * read.ShardId);
        if (_shards[read.ShardId].QuestionId != question.Id)
            question.Shards.Add(read.ShardId);
        _shards[read.ShardId].QuestionId = question.Id;
        read.Outcome = RequestOutcome.Skipped;
    }

    public void Flush()
    {
        foreach (var question in _unsent)
        {
            BeginMessage(loop.Options.Loop, question.Id);
            foreach (var shard in question.Shards)
            {
                _message.WriteNumber(shard);
                _message.WriteNumber(_shards[shard].Unreported);
                _shards[shard].Unreported = 0;
            }
            _sent.Add(question.Id, question);
            messenger.Send(question.Node, MessageTopic.ReadIndexRequests, _message.Written);
        }
        _unsent.Clear();
    }

    public void OnQuestion(int fromNode, MessageReader message)
    {
        if (messenger.IsBackedUp(fromNode))
            return;
        for (BeginMessage(message.ReadInt(), message.ReadNumber()); message.HasMore;)
        {
            var (shard, served) = (message.ReadInt(), message.ReadInt());
            _message.WriteNumber((long)(replicas.Find(shard)?.GrantReadIndex(loop.Options.Loop, served) ?? 0));
        }
        messenger.Send(fromNode, MessageTopic.ReadIndexes, _message.Written);
    }

    public void OnAnswer(MessageReader message)
    {
        message.ReadInt();
        if (!_sent.TryGetValue(message.ReadNumber(), out var question))
            return;
        foreach (var shard in question.Shards)
            _shards[shard].ReadIndex = (ulong)message.ReadNumber();
        var reads = CollectionsMarshal.AsSpan(question.Reads);
        foreach (var (_, count) in question.Waiters)
        {
            Serve(reads[..count]);
            reads = reads[count..];
        }
        End(question);
    }

    public void Tick(long nowMicros)
    {
        foreach (var question in _sent.Values)
        {
            if (nowMicros - question.AskedMicros > PatienceMicros + messenger.RoundTripMicros(question.Node))
                End(question);
        }
    }

    /// <summary>Stops at the first read that fails, because the replies after it would not count.</summary>
    private void Serve(Span<ClientRequest> reads)
    {
        for (var room = CallServer.ReplyBytesMax; !reads.IsEmpty && room > 0;)
        {
            var run = reads[..Math.Min(reads.Length, IRequestRouter.RunReadsMax)];
            foreach (var read in run)
                read.Forwarding.ReadIndex = _shards[read.ShardId].ReadIndex;
            var answered = replicas.Answer(loop.Options.Loop, run);
            foreach (var read in run[..answered])
            {
                read.Outcome = RequestOutcome.Answered;
                _shards[read.ShardId].Unreported++;
                room -= read.Reply.Length;
            }
            foreach (var read in run)
                read.Forwarding.ReadIndex = 0;
            ServedCount += answered;
            reads = answered == run.Length ? reads[answered..] : [];
        }
    }

    private void End(Question question)
    {
        _sent.Remove(question.Id);
        var reads = CollectionsMarshal.AsSpan(question.Reads);
        foreach (var (waiter, count) in question.Waiters)
        {
            waiter.OnReadsEnded(reads[..count]);
            reads = reads[count..];
        }
        question.Waiters.Clear();
        question.Reads.Clear();
        question.Shards.Clear();
        _spare.Push(question);
    }

    private Question QuestionFor(int node)
    {
        foreach (var unsent in _unsent)
        {
            if (unsent.Node == node)
                return unsent;
        }
        var question = _spare.TryPop(out var spare) ? spare : new Question();
        (question.Id, question.Node, question.AskedMicros) = (++_lastId, node, loop.NowMicros);
        _unsent.Add(question);
        return question;
    }

    private void BeginMessage(int askingLoop, long id)
    {
        _message.Reset();
        _message.WriteNumber(askingLoop);
        _message.WriteNumber(id);
    }

    private struct ShardState
    {
        /// <summary>The last question that lists the shard.</summary>
        public long QuestionId;

        /// <summary>Valid only for the reads of the answer that is being processed.</summary>
        public ulong ReadIndex;

        /// <summary>Reads that the leader has yet to count as demand.</summary>
        public int Unreported;
    }

    private sealed class Question
    {
        public long Id { get; set; }
        public int Node { get; set; }
        public long AskedMicros { get; set; }
        public List<int> Shards { get; } = [];
        public List<ClientRequest> Reads { get; } = [];
        public List<(IReadWaiter Waiter, int Reads)> Waiters { get; } = [];
    }
}
