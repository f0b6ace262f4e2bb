using ShardStore.Resp;

namespace ShardStore.Client.Requests;

/// <summary>Holds the commands of a transaction until it is committed, and then returns each one's reply.</summary>
/// <param name="limit">A caller that awaits a command before the commit gets an error after this time.</param>
internal sealed class TransactionQueue(TimeSpan limit) : ICallGate, IDisposable
{
    private const string Ended = "the transaction has ended; create a new one";

    private readonly Lock _gate = new();
    private readonly List<IQueued> _queued = [];
    private Timer? _expiry;
    private bool _isClosed;
    private ClientException? _expired;

    private interface IQueued
    {
        ClientCommand Command { get; }

        void Complete(in RespReply reply);

        void Fail(Exception error);
    }

    public ValueTask<T> ReadAsync<T>(
        ClientCommand command, Func<RespReply, T> read, TimeSpan? deadline, CancellationToken cancellationToken) =>
        Add(new Queued<T>(command, read, outcomeOf: null), cancellationToken);

    public ValueTask<KvResult<T>> WriteAsync<T>(
        ClientCommand command, Func<RespReply, KvResult<T>> read, TimeSpan? deadline,
        CancellationToken cancellationToken) =>
        Add(new Queued<KvResult<T>>(command, read, CallOutcomes.Of<T>), cancellationToken);

    public ValueTask<RespReply> RunBlockingAsync(
        ClientCommand command, TimeSpan block, TimeSpan? deadline, CancellationToken cancellationToken) =>
        throw new InvalidOperationException($"{command.NameText} cannot wait inside a transaction");

    internal void ThrowIfClosed()
    {
        if (_isClosed)
            throw new InvalidOperationException(Ended);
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
            return [.. _queued.Select(static each => each.Command)];
        }
    }

    internal void Complete(in RespReply replies)
    {
        if (replies.Items.Length != _queued.Count)
            throw ReplyReading.Unexpected("EXEC", replies, mayHaveRun: true);
        foreach (var (place, queued) in _queued.Index())
            queued.Complete(replies.Items.Span[place]);
    }

    /// <summary>Fails the commands that have no result yet.</summary>
    internal void Fail(ClientException error)
    {
        foreach (var queued in _queued)
            queued.Fail(error);
    }

    public void Dispose()
    {
        lock (_gate)
            _isClosed = true;
        _expiry?.Dispose();
        Fail(new ClientException(ClientErrorKind.Disposed, "the transaction was not committed", mayHaveRun: false));
    }

    private ValueTask<T> Add<T>(Queued<T> queued, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<T>(cancellationToken);
        lock (_gate)
        {
            if (_isClosed || _expired is not null)
            {
                queued.Fail(_isClosed ? new InvalidOperationException(Ended) : _expired!);
                return new(queued.Task);
            }
            queued.CancelOn(cancellationToken);
            _queued.Add(queued);
            _expiry ??= new Timer(_ => Expire(), null, limit, Timeout.InfiniteTimeSpan);
        }
        return new(queued.Task);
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

    /// <summary>Its task is the one that the caller has, so it is complete as soon as the commit is.</summary>
    private sealed class Queued<T>(ClientCommand command, Func<RespReply, T> read, Func<ClientException, T>? outcomeOf)
        : TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously), IQueued
    {
        private CancellationTokenRegistration _cancellation;

        public ClientCommand Command => command;

        public void CancelOn(CancellationToken token) => _cancellation = token.Register(() => TrySetCanceled(token));

        public void Complete(in RespReply reply)
        {
            _cancellation.Unregister();
            try
            {
                if (reply.IsError)
                    Fail(new Call(command) { Attempts = 1 }.Refusal(reply));
                else
                    TrySetResult(read(reply));
            }
            // A reply that cannot be converted fails only its own command.
            catch (Exception error)
            {
                Fail(error);
            }
        }

        /// <summary>Callers may discard the task, so its exception is marked as observed.</summary>
        public void Fail(Exception error)
        {
            _cancellation.Unregister();
            if (outcomeOf is not null && error is ClientException failure)
                TrySetResult(outcomeOf(failure));
            else if (TrySetException(error))
                _ = Task.Exception;
        }
    }
}
