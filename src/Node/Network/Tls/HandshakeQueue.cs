namespace ShardStore.Node.Network.Tls;

/// <summary>Limits how many handshakes do their key exchange at the same time. Without a limit, a burst shares the CPU
/// evenly and all of its handshakes miss their deadline together. The newest client goes first, because under overload
/// the oldest ones have probably given up already. Thread-safe.</summary>
internal sealed class HandshakeQueue(int concurrencyMax)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<TaskCompletionSource<bool>> _waiting = [];
    private int _running;

    /// <summary>Returns false if cancelled while waiting. After true, the caller must call <see cref="Leave"/>.
    /// </summary>
    public async Task<bool> EnterAsync(CancellationToken cancel)
    {
        LinkedListNode<TaskCompletionSource<bool>> place;
        lock (_gate)
        {
            if (_running < concurrencyMax)
            {
                _running++;
                return true;
            }
            place = _waiting.AddFirst(
                new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously));
        }
        await using var registration = cancel.Register(() => GiveUp(place));
        return await place.Value.Task.ConfigureAwait(false);
    }

    public void Leave()
    {
        lock (_gate)
        {
            if (_waiting.First is not { } next)
            {
                _running--;
                return;
            }
            _waiting.Remove(next);
            next.Value.SetResult(true);
        }
    }

    private void GiveUp(LinkedListNode<TaskCompletionSource<bool>> place)
    {
        lock (_gate)
        {
            if (place.Value.TrySetResult(false))
                _waiting.Remove(place);
        }
    }
}
