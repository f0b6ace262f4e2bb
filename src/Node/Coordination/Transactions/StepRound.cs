using ShardStore.Engine;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Coordination.Transactions;

/// <summary>Sends one step of a transaction to several shards, and calls back when all have ended. The steps are
/// forwarded like the requests of a client, so they follow leaders and are applied once. Owned by a loop.</summary>
internal sealed class StepRound(Forwarder forwarder, StepKind kind, long writer = 0) : IRequestOwner
{
    private Action<StepRound>? _done;
    private int _open = 1;

    public List<ClientRequest> Steps { get; } = [];

    public bool IsGone => false;

    public ReplyBudget? ReplyBudget => kind == StepKind.Fetch ? forwarder.Loop.Options.Heap.Replies : null;

    /// <summary>A step that its shard has refused or not answered.</summary>
    public ClientRequest? Failed => Steps.Find(static step => step.IsError);

    public bool AreAllYes => Steps.TrueForAll(IsYes);

    /// <summary>The latest time of the shards that have answered.</summary>
    public long TimeMs =>
        Steps.Select(static step => TransactionStep.ReadReply(step.Reply.Written).TimeMs).DefaultIfEmpty().Max();

    public bool IsAnyGone => Steps.Exists(static step => step.Reply.Written.SequenceEqual(TransactionStep.Gone));

    public bool IsAnyNo => Steps.Exists(static step => step.Reply.Written.SequenceEqual(TransactionStep.No));

    public static bool IsYes(ClientRequest step) => TransactionStep.ReadReply(step.Reply.Written).IsYes;

    /// <summary>Sends a step that has only an id and a time.</summary>
    public static void Send(
        Forwarder forwarder, StepKind kind, (long Id, long TimeMs) step, int[] shards,
        Action<StepRound>? done = null) => new StepRound(forwarder, kind).Send(step, shards, done);

    /// <summary>Commits a transaction that its home has decided. The decision is kept until all have done so.</summary>
    public static void Finish(Forwarder forwarder, Intent decision, long timeMs, Action<bool> done, long writer = 0) =>
        new StepRound(forwarder, StepKind.Commit, writer).Send((decision.Id, timeMs), decision.Participants, round =>
        {
            if (round is { Failed: null, Steps.Count: > 0 })
                Send(forwarder, StepKind.Forget, (decision.Id, round.TimeMs), [decision.Home]);
            done(round.Failed is null);
        });

    public ClientRequest Add(int shardId)
    {
        var step = new ClientRequest(this);
        step.Prepare(protocol: 2);
        TransactionStep.Begin(step, kind);
        (step.ShardId, step.Options.IsNoTouch, step.Writer) = (shardId, true, writer);
        // A shard that only gets such steps must also learn that an upgrade has been finalized.
        step.Level = Math.Max(step.Level, forwarder.Map.Level);
        Steps.Add(step);
        return step;
    }

    public void Send((long Id, long TimeMs) step, int[] shards, Action<StepRound>? done)
    {
        foreach (var shard in shards)
        {
            var arguments = Add(shard).Arguments;
            arguments.Add(step.Id);
            arguments.Add(step.TimeMs);
        }
        Send(done);
    }

    public void Send(Action<StepRound>? done = null)
    {
        (_done, _open) = (done, Steps.Count + 1);
        Steps.ForEach(new ForwardedClient(forwarder, isBackedUp: static () => false).Submit);
        Leave();
    }

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        if (request.Outcome is RequestOutcome.Replaced)
        {
            request.Outcome = RequestOutcome.Answered;
            request.Reply.WriteRaw(TransactionStep.Gone);
        }
        forwarder.Gateway.Hooks.OnServed(request, request.SubmittedMicros);
        Leave();
    }

    private void Leave()
    {
        if (--_open == 0)
            _done?.Invoke(this);
    }
}
