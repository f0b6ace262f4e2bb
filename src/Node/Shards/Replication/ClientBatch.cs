using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Shards.Replication;

/// <summary>The requests of one log entry, in the order in which they are applied. Owned by the loop.</summary>
public sealed class ClientBatch(IClock clock, Stack<ClientBatch>? pool = null) : IProposal
{
    private const int PooledMax = 256;

    public List<ClientRequest> Requests { get; } = [];

    public ShardMeter? Meter { get; set; }

    public bool IsSlow { get; set; }

    /// <summary>The entry had no effect, so the requests of clients are repeated.</summary>
    public void OnLost()
    {
        foreach (var request in Requests)
            request.Queued.Queue?.Retry(request);
        Requests.Clear();
    }

    /// <summary>Returns the requests from an index on to their queues, without the replies that they have.</summary>
    public void TakeBackFrom(int index)
    {
        for (var i = Requests.Count - 1; i >= index; i--)
        {
            var request = Requests[i];
            Requests.RemoveAt(i);
            request.Reply.Clear();
            request.Queued.Queue!.TakeBack(request);
        }
    }

    public void OnAbandoned()
    {
        foreach (var request in Requests)
            request.Fail(RequestOutcome.Unknown);
        Requests.Clear();
    }

    public void OnOver()
    {
        var now = clock.MonotonicMicros;
        foreach (var request in Requests)
        {
            Meter?.Latency.Record(now - request.SubmittedMicros);
            if (!request.Ticket.IsNone && request.Reply.Length == 0)
                request.Outcome = RequestOutcome.Skipped;
            request.Complete();
        }
        Requests.Clear();
        IsSlow = false;
        if (pool?.Count < PooledMax)
            pool.Push(this);
    }
}
