using System.Collections.Concurrent;
using ShardStore.Node.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Replication;

/// <summary>A message of a peer's replica, as it came from the transport.</summary>
public readonly record struct PeerMessage(int FromNode, ulong Group, Message Message);

/// <summary>Everything that reaches a host's loop from other threads. The loop alone takes out. Requests are bounded
/// here; peer messages are bounded by the transport, work items by the few parts that post them.</summary>
/// <param name="posted">Called after something was posted, on the thread that posted it.</param>
public sealed class Mailbox(Action? posted = null)
{
    /// <summary>Requests waiting for the loop; beyond it they are refused at once. Far above what a healthy loop
    /// leaves lying: a turn takes all that is there.</summary>
    public const int RequestsMax = 200_000;

    private readonly ConcurrentQueue<ClientRequest> _requests = new();
    private readonly ConcurrentQueue<PeerMessage> _messages = new();
    private readonly ConcurrentQueue<Action> _work = new();
    private int _requestCount;

    public bool IsEmpty => _requests.IsEmpty && _messages.IsEmpty && _work.IsEmpty;

    public bool TryPost(ClientRequest request)
    {
        if (Interlocked.Increment(ref _requestCount) > RequestsMax)
        {
            Interlocked.Decrement(ref _requestCount);
            return false;
        }
        _requests.Enqueue(request);
        posted?.Invoke();
        return true;
    }

    public void Post(in PeerMessage message)
    {
        _messages.Enqueue(message);
        posted?.Invoke();
    }

    public void Post(Action work)
    {
        _work.Enqueue(work);
        posted?.Invoke();
    }

    public bool TryTake([System.Diagnostics.CodeAnalysis.MaybeNullWhen(false)] out ClientRequest request)
    {
        if (!_requests.TryDequeue(out request))
            return false;
        Interlocked.Decrement(ref _requestCount);
        return true;
    }

    public bool TryTake(out PeerMessage message) => _messages.TryDequeue(out message);

    public bool TryTakeWork([System.Diagnostics.CodeAnalysis.MaybeNullWhen(false)] out Action work) =>
        _work.TryDequeue(out work);
}
