using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Coordination.Transactions;

/// <summary>Chooses the requests of one batch from the waiting ones. Owned by the coordinator's loop.</summary>
internal sealed class BatchMembers(Queue<TransactionSubmission> waiting)
{
    private readonly List<TransactionSubmission> _submissions = [];
    private long _bytes;

    /// <summary>Those of each connection are in the order in which it sent them.</summary>
    public List<ClientRequest> Requests { get; } = [];

    public void Fill()
    {
        while (waiting.TryPeek(out var next) && HasRoomFor(next.First, next.Requests.Sum(BytesOf)))
        {
            _submissions.Add(waiting.Dequeue());
            next.Requests.ForEach(Add);
        }
        foreach (var submission in _submissions)
        {
            while (submission.Offered is { } offered && offered.TryPeek(out var next)
                && HasRoomFor(next, BytesOf(next)) && offered.TryDequeue(out _))
            {
                submission.Requests.Add(next);
                Add(next);
            }
        }
    }

    /// <summary>Clients that were answered together return over a few milliseconds, and the first of them would get
    /// all the syncs of a commit to itself. Repeating the work so far pays if it at least doubles the batch.</summary>
    public bool TryGrow()
    {
        if (!_submissions[0].IsWrite)
            return false;
        var before = Requests.Count;
        var newcomers = _submissions.Sum(CountOffered)
            + waiting.Take(before).Sum(static each => each.Requests.Count + CountOffered(each));
        if (newcomers >= before)
            Fill();
        return Requests.Count > before;
    }

    public void Complete() => _submissions.ForEach(static submission => submission.Done());

    private static long BytesOf(ClientRequest request) => request.PayloadBytes;

    private static int CountOffered(TransactionSubmission submission) => submission.Offered?.Count ?? 0;

    private bool HasRoomFor(ClientRequest next, long bytes) => Requests is not [var first, ..]
        || (!first.Forwarding.RunsAlone && !next.Forwarding.RunsAlone
            && (!_submissions[0].IsWrite || first.Writer == next.Writer)
            && Requests.Count < BatchRules.TransactionRequestsMax && _bytes + bytes <= BatchRules.TransactionBytesMax);

    private void Add(ClientRequest request)
    {
        Requests.Add(request);
        _bytes += BytesOf(request);
    }
}
