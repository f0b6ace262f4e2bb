using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Takes the settlements of one loop to the leaders of their shards, and repeats a confirmation until it
/// succeeds. Their number is limited, because a shard that cannot confirm a pop cannot execute another one either.
/// Owned by the loop.</summary>
internal sealed class SettlementSender
{
    private const long RepeatMicros = 250_000;

    private readonly Forwarder _forwarder;
    private readonly Queue<Settlement> _failed = new();
    private readonly Action<Settlement> _repeat;

    // A shard that is unavailable must not delay the confirmations for the others.
    private readonly Dictionary<int, ForwardedClient> _clientsByShard = [];
    private long _nextRepeatMicros;

    public SettlementSender(Forwarder forwarder)
    {
        (_forwarder, _repeat) = (forwarder, _failed.Enqueue);
        forwarder.Loop.Ticked += Tick;
    }

    /// <summary>Any thread.</summary>
    public void Post(Settlement settlement) => _forwarder.Loop.Post(() => Send(settlement));

    private void Send(Settlement settlement)
    {
        settlement.Repeat = _repeat;
        var (request, map) = (settlement.NewAttempt(_forwarder.Loop.NowMicros), _forwarder.Map);
        if (ShardTarget.Find(map, request.Spec, request.Arguments.List, out var target) is { } error)
        {
            request.Fail(error);
            return;
        }
        request.Level = map.Level;
        (request.ShardId, request.Slot) = (target.ShardId, target.Slot);
        if (!_clientsByShard.TryGetValue(target.ShardId, out var client))
            _clientsByShard[target.ShardId] = client = new ForwardedClient(_forwarder, isBackedUp: static () => false);
        client.Submit(request);
    }

    private void Tick(long nowMicros)
    {
        if (_failed.Count == 0 || nowMicros < _nextRepeatMicros)
            return;
        _nextRepeatMicros = nowMicros + RepeatMicros;
        for (var left = _failed.Count; left > 0; left--)
            Send(_failed.Dequeue());
    }
}
