namespace ShardStore.Engine;

/// <summary>One command or expired record of a log entry.</summary>
internal interface IEntryStep
{
    /// <summary>Its duration depends on the stored data.</summary>
    bool MayTakeLong { get; }

    /// <summary>Its size alone shows that it takes too long for an event loop.</summary>
    bool TakesLong { get; }

    void Run(ShardContext context);
}

/// <summary>Runs the steps of an entry on an event loop. A step that may take long runs on the write buffer, within a
/// <see cref="WorkBudget"/>. If it exceeds that, it is rolled back, and the next attempt, which the caller makes in the
/// background, has no limit. Consecutive steps share the buffer, so a page that they all change is stored once.
/// </summary>
internal sealed class BoundedSteps(ShardContext context)
{
    /// <summary>The writes then usually fit into the one block of memory that the buffer keeps.</summary>
    private const int BufferedBytesMax = 96 << 10;

    private DeferredEvents? _deferred;
    private bool _wasExceeded;

    /// <summary>The cache of the shard's event loop.</summary>
    public PageCache? Pages { get; set; }

    /// <summary>Returns false if the step had no effect and must be repeated.</summary>
    public bool TryRun<TStep>(scoped in TStep step, bool isOnLoop) where TStep : IEntryStep, allows ref struct
    {
        var isLimited = isOnLoop && !_wasExceeded && step.MayTakeLong;
        if (isLimited && step.TakesLong)
        {
            _wasExceeded = true;
            return false;
        }
        if (!isLimited || context.Keys.Buffer.PendingBytes > BufferedBytesMax)
            context.Keys.Buffer.Commit();
        _wasExceeded = !(isLimited ? TryRunLimited(step) : TryRunUnlimited(step, isOnLoop && !_wasExceeded));
        return !_wasExceeded;
    }

    private bool TryRunUnlimited<TStep>(scoped in TStep step, bool isOnLoop)
        where TStep : IEntryStep, allows ref struct
    {
        context.Keys.Budget.IsUnguarded = isOnLoop;
        try
        {
            step.Run(context);
            return true;
        }
        catch (BudgetExceededException) when (isOnLoop)
        {
            return false;
        }
        finally
        {
            context.Keys.Budget.IsUnguarded = false;
        }
    }

    private bool TryRunLimited<TStep>(scoped in TStep step) where TStep : IEntryStep, allows ref struct
    {
        var keys = context.Keys;
        var (events, savepoint) = (keys.Events, keys.Buffer.Begin());
        if (events is not null)
            keys.Events = _deferred?.Target == events ? _deferred : _deferred = new DeferredEvents(events);
        keys.Budget.Reset(isLimited: true);
        (keys.Pages = Pages)?.Begin();
        try
        {
            step.Run(context);
            Pages?.Confirm();
            keys.Recorder!.EndAttempt(isKept: true);
            _deferred?.Deliver();
            return true;
        }
        catch (BudgetExceededException)
        {
            keys.Buffer.RollBack(savepoint);
            keys.Recorder!.EndAttempt(isKept: false);
            _deferred?.Discard();
            context.EndCommand();
            return false;
        }
        finally
        {
            context.CloseCollections();
            keys.Budget.Reset(isLimited: false);
            (keys.Events, keys.Pages) = (events, null);
        }
    }
}
