using ShardStore.Resp;

namespace ShardStore.Client.Requests;

/// <summary>Holds the commands of a transaction until it is committed, and then returns each one's reply.</summary>
/// <param name="limit">A caller that awaits a command before the commit gets an error after this time.</param>
internal sealed class TransactionQueue(TimeSpan limit) : ICallGate, IDisposable
{
    private readonly Lock _gate = new();
    private readonly List<(Call Call, TaskCompletionSource<RespReply> Reply)> _queued = [];
    private Timer? _expiry;
    private bool _isClosed;
    private ClientException? _expired;

    public ValueTask<RespReply> RunAsync(Call call, TimeSpan? deadline, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var reply = new TaskCompletionSource<RespReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            ThrowIfClosed();
            _queued.Add((call, reply));
            _expiry ??= new Timer(_ => Expire(), null, limit, Timeout.InfiniteTimeSpan);
        }
        return new ValueTask<RespReply>(reply.Task.WaitAsync(cancellationToken));
    }

    public ValueTask<RespReply> RunBlockingAsync(
        ClientCommand command, TimeSpan block, TimeSpan? deadline, CancellationToken cancellationToken) =>
        throw new InvalidOperationException($"{command.NameText} cannot wait inside a transaction");

    internal void ThrowIfClosed()
    {
        if (_isClosed)
            throw new InvalidOperationException("the transaction has ended; create a new one");
        if (_expired is not null)
            throw _expired;
    }

    /// <summary>Returns the commands, and accepts no more.</summary>
    internal ClientCommand[] Close()
    {
        lock (_gate)
        {
            ThrowIfClosed();
            _isClosed = true;
            return [.. _queued.Select(static each => each.Call.Command)];
        }
    }

    internal void Complete(in RespReply replies)
    {
        if (replies.Items.Length != _queued.Count)
            throw ReplyReading.Unexpected("EXEC", replies, mayHaveRun: true);
        foreach (var (place, (call, waiting)) in _queued.Index())
        {
            var reply = replies.Items.Span[place];
            call.Attempts = 1;
            if (reply.IsError)
                waiting.SetException(call.Refusal(reply));
            else
                waiting.SetResult(reply);
        }
    }

    /// <summary>Fails the commands that have no result yet.</summary>
    internal void Fail(ClientException error)
    {
        foreach (var (_, waiting) in _queued)
            waiting.TrySetException(error);
    }

    public void Dispose()
    {
        lock (_gate)
            _isClosed = true;
        _expiry?.Dispose();
        Fail(new ClientException(ClientErrorKind.Disposed, "the transaction was not committed", mayHaveRun: false));
    }

    private void Expire()
    {
        lock (_gate)
        {
            if (_isClosed)
                return;
            Fail(_expired = new ClientException(
                ClientErrorKind.TimedOut,
                $"the transaction was not committed within {(long)limit.TotalMilliseconds} ms of its first command; "
                    + "await the results of its commands only after CommitAsync",
                mayHaveRun: false));
        }
    }
}
