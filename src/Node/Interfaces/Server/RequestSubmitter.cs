using System.Runtime.InteropServices;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>
/// Hands the requests of one connection to their shards, in order. It holds back consecutive reads of a pipeline, and
/// answers them as one run. Owned by the connection's loop.
/// </summary>
/// <param name="router">The shards of this node.</param>
/// <param name="loop">The connection's loop.</param>
internal sealed class RequestSubmitter(IRequestRouter router, int loop)
{
    private readonly RequestSource _source = new(router, loop);
    private readonly List<ClientRequest> _run = [];
    private int _largestReplyBytes;

    /// <summary>Takes the place of the router on the standalone port.</summary>
    public ForwardedClient? Forwarding { get; set; }

    /// <summary>
    /// The read that is being dispatched, if it may join the run. The run must be flushed before any other command is
    /// dispatched.
    /// </summary>
    public ClientRequest? Deferrable { get; set; }

    /// <summary>The number of requests that were not answered during their submission.</summary>
    public long SubmittedCount { get; private set; }

    public int RunLength => _run.Count;

    public bool IsIdle => _source is { IsIdle: true, HasUnconfirmed: false } && _run.Count == 0;

    /// <summary>Returns the size of the largest reply since the last call. Until a read is confirmed, its connection
    /// has no other way to know how much memory its replies take.</summary>
    public int TakeLargestReply()
    {
        (var bytes, _largestReplyBytes) = (_largestReplyBytes, 0);
        return bytes;
    }

    public void Submit(ClientRequest request)
    {
        if (request != Deferrable || !(Forwarding?.MayReadAtOnce(request) ?? _source.IsIdle))
        {
            Flush();
            Send(request);
            return;
        }
        SubmittedCount++;
        _run.Add(request);
    }

    /// <summary>Answers or sends the reads of the run. Returns whether any of them found a large value.</summary>
    public bool Flush()
    {
        if (_run.Count == 0)
            return false;
        var run = CollectionsMarshal.AsSpan(_run);
        // The standalone port also keeps the order across shards, so it confirms reads in its own batches.
        var proof = Forwarding is null ? ReadProof.Deferred : ReadProof.Immediate;
        var (answered, isSlow) = (router.Read(loop, run, proof), false);
        foreach (var read in run[..answered])
            Finish(read);
        foreach (var read in run[answered..])
        {
            Send(read);
            isSlow |= read.IsSlow;
        }
        _run.Clear();
        return isSlow;
    }

    private void Finish(ClientRequest read)
    {
        _largestReplyBytes = Math.Max(_largestReplyBytes, read.Reply.Length);
        _source.Finish(read);
    }

    private void Send(ClientRequest request)
    {
        if (Forwarding is null && !request.IsSlow && _source.TryRead(request, ReadProof.Deferred))
        {
            SubmittedCount += request.Forwarding.Unconfirmed is null && !_source.HasUnconfirmed ? 0 : 1;
            Finish(request);
            return;
        }
        SubmittedCount++;
        if (Forwarding is null)
            _source.Submit(request);
        else
            Forwarding.Submit(request);
    }
}
