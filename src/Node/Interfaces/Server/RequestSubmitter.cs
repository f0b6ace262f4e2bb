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

    public bool IsIdle => _source.IsIdle && _run.Count == 0;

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
        var (answered, isSlow) = (router.Read(loop, run), false);
        foreach (var read in run[..answered])
            read.Complete();
        foreach (var read in run[answered..])
        {
            Send(read);
            isSlow |= read.IsSlow;
        }
        _run.Clear();
        return isSlow;
    }

    private void Send(ClientRequest request)
    {
        if (Forwarding is null && !request.IsSlow && _source.TryRead(request))
        {
            request.Complete();
            return;
        }
        SubmittedCount++;
        if (Forwarding is null)
            _source.Submit(request);
        else
            Forwarding.Submit(request);
    }
}
