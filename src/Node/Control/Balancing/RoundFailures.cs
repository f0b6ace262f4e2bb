namespace ShardStore.Node.Control.Balancing;

/// <summary>The balancing rounds that have failed with an exception since the controller last worked reliably. One
/// success does not clear them, because a fault that depends on the forecast may spare every other round.</summary>
/// <param name="Count">How many rounds have failed.</param>
/// <param name="Cause">The type and message of the latest exception.</param>
/// <param name="Successes">The rounds that have succeeded since then.</param>
public sealed record RoundFailures(int Count, string Cause, int Successes = 0)
{
    /// <summary>Fewer failures delay the balancer for less than half a minute.</summary>
    public const int RepeatedMin = 3;

    private const int ClearingSuccesses = 3;

    public static readonly RoundFailures None = new(0, "");

    public bool AreRepeated => Count >= RepeatedMin;

    public RoundFailures AfterFailure(Exception failure) =>
        new(Count + 1, $"{failure.GetType().Name}: {failure.Message}");

    public RoundFailures AfterSuccess() =>
        Count == 0 || Successes + 1 >= ClearingSuccesses ? None : this with { Successes = Successes + 1 };
}
