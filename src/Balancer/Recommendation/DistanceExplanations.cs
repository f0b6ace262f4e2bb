using System.Globalization;

namespace ShardStore.Balancer;

/// <summary>States the milliseconds and the money that a move saves or adds, whatever its cause.</summary>
internal static class DistanceExplanations
{
    private const double MonthSeconds = 30 * 86_400;

    /// <summary>Smaller amounts would be printed as zero.</summary>
    private const double MsMin = 0.05;
    private const double MoneyMin = 0.005;

    /// <summary>Sentences that each begin with a space, or nothing if distance plays no part.</summary>
    public static string Of(Round round, PlannedAction action)
    {
        var (saving, copy) = (round.State.SavingOf(action.Away), TransferCosts.PriceOf(round, action.Slower));
        var back = action.Back is { } returned ? round.State.SavingOf(returned).MoneyPerSecond : 0;
        var (ms, money) = (1000 * saving.Seconds, MonthSeconds * (saving.MoneyPerSecond + back));
        string[] effects =
        [
            .. Effect(ms, MsMin, "0.#", $"ms per request to shard {round.State.IdOf(action.Away.Shard)}"),
            .. Effect(money, MoneyMin, "0.00", "per month in traffic charges"),
        ];
        return (effects.Length > 0 ? $" At the expected load, this {string.Join(" and ", effects)}." : "")
            + (copy >= MoneyMin ? $" The copy costs {Number(copy, "0.00")} in traffic charges." : "");
    }

    private static string[] Effect(double saved, double least, string format, string unit) =>
        Math.Abs(saved) < least ? [] : [$"{(saved > 0 ? "saves" : "adds")} {Number(Math.Abs(saved), format)} {unit}"];

    private static string Number(double value, string format) => value.ToString(format, CultureInfo.InvariantCulture);
}
