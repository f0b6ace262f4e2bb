using ShardStore.Engine;
using ShardStore.Node.Coordination.Changes;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>The change streams with their lag, and the alerts about them.</summary>
internal static class ChangeStreamViews
{
    private const double DelaySecondsMax = 10;
    private const double LimitShareMax = 0.5;
    private const int NamedGroupsMax = 3;

    public static ChangeStreamView Of(ChangeStreamState state)
    {
        var definition = state.Definition;
        var backlogs = state.Backlogs.DistinctBy(backlog => backlog.Range.Id).ToArray();
        return new ChangeStreamView
        {
            Name = definition.Name,
            Match = definition.Match,
            Database = definition.Database == ChangeDefinition.AllDatabases ? null : definition.Database,
            HasValues = definition.HasValues,
            RetentionSeconds = definition.RetentionMs / 1000,
            BytesMax = definition.BytesMax,
            BacklogBytesMax = definition.BacklogBytesMax,
            ConnectedSlots = state.CountConnectedSlots(),
            BacklogBytes = backlogs.Sum(backlog => backlog.Bytes),
            DelaySeconds = backlogs.Select(backlog => backlog.DelayMs).DefaultIfEmpty().Max() / 1000.0,
            Problem = backlogs.Select(backlog => backlog.Problem).FirstOrDefault(problem => problem is not null),
            Partitions = [.. state.Partitions.Select((each, i) => new ChangePartitionView(definition.DestinationOf(i))
            {
                Length = each?.Length,
                Bytes = each?.Bytes,
                LastSequence = each?.LastSequence,
            })],
            Groups = [.. GroupsOf(state).OrderByDescending(group => group.LimitShare)],
        };
    }

    /// <summary>An alert has no label for a stream, so each one names all that it concerns.</summary>
    public static IEnumerable<AlertView> Alerts(IEnumerable<ChangeStreamView> streams)
    {
        List<string> blocked = [], behind = [];
        foreach (var stream in streams)
        {
            if (stream.Problem is not null || stream.DelaySeconds > DelaySecondsMax)
            {
                blocked.Add($"{Phrases.Bytes(stream.BacklogBytes)} of changes are waiting for the stream {stream.Name}"
                    + (stream.Problem is null ? $" for {Phrases.Duration(stream.DelaySeconds)}"
                        : $": {stream.Problem}"));
            }
            var lagging = stream.Groups.Where(group => group.LimitShare >= LimitShareMax).ToArray();
            behind.AddRange(lagging.Take(NamedGroupsMax).Select(group =>
                $"the group {group.Name} of the stream {stream.Name} is {group.Lag} entries behind, "
                + (group.Missed > 0 ? $"and has missed {group.Missed}"
                    : $"which is {Words.Percent(group.LimitShare)} of what the stream keeps")));
            if (lagging.Length > NamedGroupsMax)
                behind.Add($"'ctl changes list' shows {lagging.Length - NamedGroupsMax} more of its groups");
        }
        if (blocked.Count > 0)
            yield return New("changeStreamBlocked", "error", blocked);
        if (behind.Count > 0)
            yield return New("changeConsumerBehind", "warning", behind);
    }

    private static IEnumerable<ChangeGroupView> GroupsOf(ChangeStreamState state) => state.Partitions
        .OfType<DestinationState>().SelectMany(stream => stream.Groups, (stream, lag) => (Stream: stream, Lag: lag))
        .GroupBy(part => part.Lag.Name, (name, parts) => new ChangeGroupView(
            name, parts.Sum(part => part.Lag.Lag), parts.Max(part => part.Lag.AgeMs) / 1000.0,
            parts.Sum(part => part.Lag.Missed),
            parts.Max(part => LimitShare(state.Definition, part.Stream, part.Lag))));

    private static double LimitShare(ChangeDefinition definition, DestinationState stream, GroupLag group)
    {
        var bytes = (double)stream.Bytes * group.Lag / Math.Max(1, stream.Length);
        var share = Math.Max(
            (double)group.AgeMs / definition.RetentionMs, bytes * definition.Partitions / definition.BytesMax);
        return group.Missed > 0 ? 1 : Math.Min(1, share);
    }

    private static AlertView New(string kind, string severity, List<string> texts) =>
        new() { Kind = kind, Severity = severity, Text = string.Join("; ", texts), SinceUnixMs = 0 };
}
