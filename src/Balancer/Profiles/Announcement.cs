namespace ShardStore.Balancer;

/// <summary>An event of a profile, or one occurrence of a window. Times are Unix milliseconds.</summary>
public sealed record Announcement(string Name, UsageKind Kind, long StartMs, long EndMs, double Factor)
{
    private const double WeekSeconds = 7 * 86_400;

    /// <summary>The events that end after a time, and the first such occurrence of each window.</summary>
    public static IEnumerable<Announcement> Of(UsageProfile profile, long eventsFromMs, long windowsFromMs)
    {
        var (events, windows) = (eventsFromMs / 1000.0, windowsFromMs / 1000.0);
        return profile.Events.SelectMany(each => First(
                each.Name, UsageKind.Event, UsageTimes.Of(profile, each)?.Between(events, double.PositiveInfinity)))
            .Concat(profile.Windows.SelectMany(each => First(
                each.Name, UsageKind.Window, UsageTimes.Of(profile, each)?.Between(windows, windows + WeekSeconds))));
    }

    private static IEnumerable<Announcement> First(string name, UsageKind kind, IEnumerable<UsageSpan>? spans) =>
        (spans ?? []).Take(1)
            .Select(span => new Announcement(name, kind, 1000 * span.Start, 1000 * span.End, span.Factor));
}
