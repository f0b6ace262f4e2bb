using System.Collections.Concurrent;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Replication;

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

    private readonly SwapQueue<ClientRequest> _requests = new();
    private readonly SwapQueue<PeerMessage> _messages = new();
    private readonly ConcurrentQueue<Action> _work = new();

    public bool IsEmpty => _requests.IsEmpty && _messages.IsEmpty && _work.IsEmpty;

    public bool TryPost(ClientRequest request)
    {
        if (!_requests.TryAdd(request, RequestsMax))
            return false;
        posted?.Invoke();
        return true;
    }

    public void Post(in PeerMessage message)
    {
        _messages.TryAdd(message);
        posted?.Invoke();
    }

    public void Post(Action work)
    {
        _work.Enqueue(work);
        posted?.Invoke();
    }

    public bool TryTake([System.Diagnostics.CodeAnalysis.MaybeNullWhen(false)] out ClientRequest request) =>
        _requests.TryTake(out request);

    public bool TryTake(out PeerMessage message) => _messages.TryTake(out message);

    public bool TryTakeWork([System.Diagnostics.CodeAnalysis.MaybeNullWhen(false)] out Action work) =>
        _work.TryDequeue(out work);
}
