namespace ShardStore.Node.Interfaces.Server.Blocking;

/// <summary>Waits until the calls that were in some queues at one moment have taken what there was to take. It needs
/// the lock of <see cref="BlockedClients"/>, under which it also calls back.</summary>
internal sealed class ServiceBarrier(long moment, long deadlineMs, int queueCount, Action done)
{
    private Action? _done = done;
    private int _openQueues = queueCount;

    public long DeadlineMs => deadlineMs;

    public bool IsOver => _done is null;

    /// <summary>Returns a call that has yet to make an attempt. If the oldest one has found nothing, the others would
    /// not either, unless each of them reads from its own position.</summary>
    public BlockedCall? FindUnserved(WaitQueue queue) => IsOver ? null
        : queue.Calls.Take(queue.IsBroadcast ? int.MaxValue : 1).FirstOrDefault(call => call.CurrentAt < moment);

    public void PassQueue()
    {
        if (--_openQueues <= 0)
            End();
    }

    public void End()
    {
        _done?.Invoke();
        _done = null;
    }
}
