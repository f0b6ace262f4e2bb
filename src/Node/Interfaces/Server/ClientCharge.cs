namespace ShardStore.Node.Interfaces.Server;

/// <summary>One connection's part of a <see cref="ClientBudget"/>. It is rounded up and lags behind a falling size, so
/// that ordinary requests rarely touch the shared budget. For one caller at a time.</summary>
internal sealed class ClientCharge(ClientBudget budget, ConnectionSession session)
{
    /// <summary>This much is not counted, and therefore never refused.</summary>
    public const int FreeBytes = 4 << 10;

    private const int SlackBytesMax = 64 << 10;
    private const int LaggingBytesMax = 1 << 20;

    public ConnectionSession Session => session;

    // The budget changes these under its lock.
    public long Bytes { get; set; }

    /// <summary>Includes the messages that the connection shares with others.</summary>
    public long Weight { get; set; }

    public bool IsEnding { get; set; }

    public bool Covers(long bytes) => bytes <= Math.Max(Bytes, FreeBytes);

    /// <summary>Returns false if the budget has no room, and leaves the charge as it was.</summary>
    public bool TrySet(long bytes, long sharedBytes = 0)
    {
        var weight = bytes + sharedBytes;
        var isCovered = Weight == 0 ? weight <= FreeBytes : bytes <= Bytes && weight <= Weight;
        if (isCovered && (weight >= Weight - (Weight / 4) || (Weight <= LaggingBytesMax && !budget.IsTight)))
            return true;
        if (weight <= FreeBytes)
            return budget.TryResize(this, 0, 0);
        var rounded = bytes + Math.Min(bytes / 8, SlackBytesMax);
        return isCovered ? budget.TryResize(this, Math.Min(rounded, Bytes), Math.Min(rounded + sharedBytes, Weight))
            : budget.TryResize(this, rounded, rounded + sharedBytes);
    }

    /// <summary>Catches up with a size that has fallen.</summary>
    public void Settle(long bytes, long sharedBytes = 0)
    {
        var weight = bytes + sharedBytes;
        if (Weight > 0 && weight <= FreeBytes)
            budget.TryResize(this, 0, 0);
        else if (bytes <= Bytes && weight < Weight - (Weight / 4))
            budget.TryResize(this, bytes, weight);
    }

    public void Close() => budget.Close(this);
}
