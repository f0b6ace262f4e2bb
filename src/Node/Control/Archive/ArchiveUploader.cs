using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Archive;

/// <summary>Runs one kind of <see cref="UploadOrder"/> on this node, one at a time. A new order cancels the previous
/// one, whose controller no longer waits for it. Owned by the first loop.</summary>
internal sealed class ArchiveUploader(ReplicaHosts hosts, BackupSeams seams)
{
    /// <summary>Leaves a busy node time to answer within the timeout of a question.</summary>
    private const long AnswerWaitMicros = 2_000_000;

    private readonly Queue<(long DueMicros, Action<Answer<UploadResult>> Done)> _polls = new();
    private UploadOrder? _order;
    private UploadResult _result = new();
    private RepositorySession? _session;

    /// <summary>Starts the order unless it is the current one, and waits a short time for its result.</summary>
    public void Poll(UploadOrder order, Action<Answer<UploadResult>> done)
    {
        if (order.Id != _order?.Id)
            Start(order);
        _polls.Enqueue((hosts.First.NowMicros + AnswerWaitMicros, done));
    }

    public void Tick(long nowMicros)
    {
        while (_polls.TryPeek(out var poll) && (poll.DueMicros <= nowMicros || !_result.IsRunning))
            _polls.Dequeue().Done(_result);
    }

    private void Start(UploadOrder order)
    {
        if (_result.IsRunning)
            Finish(new UploadResult { Problem = "a newer order has cancelled the upload" });
        // The polls for the previous order must not get the result of this one.
        Tick(long.MaxValue);
        if (_order?.Settings != order.Settings)
            Close();
        (_order, _result) = (order, new UploadResult { IsRunning = true });
        _session ??= new RepositorySession(hosts.First.Background, seams, order.Settings);
        new ArchiveUpload(hosts, _session, order, Finish).Start();
    }

    private void Finish(UploadResult result)
    {
        _result = result;
        // The operator may correct the key file.
        if (result.Problem is not null)
            Close();
    }

    private void Close()
    {
        _session?.Close();
        _session = null;
    }
}
