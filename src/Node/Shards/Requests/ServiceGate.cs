using ShardStore.Engine;

namespace ShardStore.Node.Shards.Requests;

/// <summary>Keeps clients from the data of a cluster that is not the primary. The first loop opens and closes it, and
/// any thread may read it.</summary>
public sealed class ServiceGate
{
    private volatile string? _reason;

    /// <summary>On the first loop.</summary>
    public event Action? Closed;

    /// <summary>On the first loop, before any thread finds the gate open.</summary>
    public event Action? Opening;

    /// <summary>Why the node serves no data, or null if it does.</summary>
    public string? Reason => _reason;

    /// <summary>The cluster opens again by itself, so its clients need not look for another one. Only for the first
    /// loop.</summary>
    public bool IsTemporary { get; private set; }

    public void Set(string? reason, bool isTemporary)
    {
        IsTemporary = isTemporary;
        if (_reason is not null && reason is null)
            Opening?.Invoke();
        var closes = _reason is null && reason is not null;
        _reason = reason;
        if (closes)
            Closed?.Invoke();
    }

    /// <summary>The error codes are those of a Redis replica that serves no stale data.</summary>
    public string? RefusalOf(CommandSpec command) => _reason is not { } reason ? null
        : command.IsWrite ? $"READONLY Writes are rejected, because {reason}"
        : $"MASTERDOWN Requests are rejected, because {reason}";

    /// <summary>Stops a write that reaches its shard's leader after the gate has closed. The steps that only complete
    /// earlier writes pass.</summary>
    public string? RefusalOf(ClientRequest request)
    {
        if (_reason is null || request.Spec is TransactionStep { Kind: not StepKind.Prepare }
            || request.Spec.Name is ChangeDestination.AppendName or "shardstore.confirm" or "shardstore.requeue")
            return null;
        return request.Forwarding.MayHaveRun ? RequestOutcome.Unknown.ErrorText() : RefusalOf(request.Spec);
    }
}
