namespace ShardStore.Engine;

/// <summary>Limits the work of a command on an event loop, since the arguments do not show how long a command on a
/// collection takes. It decides only on which thread a command runs, never its result. One unit is about the work of
/// reading one byte of a page.</summary>
public sealed class WorkBudget
{
    /// <summary>The cost of visiting an element.</summary>
    public const int Element = 32;

    /// <summary>About a millisecond.</summary>
    private const long PerCommand = 512 << 10;

    // This is a field, so that it can be changed in place.
    internal CausedWork Caused;

    private long _left;

    public bool IsLimited { get; private set; }

    /// <summary>The command runs on an event loop without a limit, because it is usually quick. It can still be
    /// repeated in the background, but only as long as it has changed nothing.</summary>
    internal bool IsUnguarded { get; set; }

    /// <summary>Without a limit, this is called after each budget's worth of work.</summary>
    internal Action? OnProgress { get; set; }

    /// <summary>Starts a new budget, or lifts the limit.</summary>
    public void Reset(bool isLimited) => (IsLimited, _left) = (isLimited, PerCommand);

    public void Charge(long work)
    {
        if ((_left -= work) >= 0)
            return;
        if (IsLimited)
            Exceed();
        _left = PerCommand;
        Caused.AddBudget();
        OnProgress?.Invoke();
    }

    internal static void Exceed() => throw new BudgetExceededException();
}

/// <summary>The command takes too long for an event loop, or needs the disk. Whoever limited the budget discards the
/// command's effects and runs it again in the background.</summary>
public sealed class BudgetExceededException : Exception;
