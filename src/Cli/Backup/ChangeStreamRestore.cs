using ShardStore.Cli.Ctl;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Backup;

/// <summary>Carries the definitions of change streams into a backup and out of it. Without its definition, a restored
/// stream would get no more entries, and its consumers would wait forever.</summary>
internal static class ChangeStreamRestore
{
    /// <summary>Returns null if the cluster has none.</summary>
    public static async Task<ChangeDefinition[]?> FetchAsync(AdminClient client, CancellationToken stop)
    {
        var streams = await client.GetAsync("changes", AdminJson.Default.IReadOnlyListChangeStreamView, stop);
        return streams.Count == 0 ? null : [.. streams.Select(stream => new ChangeDefinition(stream.Name)
        {
            Match = stream.Match,
            Database = stream.Database ?? ChangeDefinition.AllDatabases,
            HasValues = stream.HasValues,
            Partitions = stream.Partitions.Count,
            RetentionMs = 1000 * stream.RetentionSeconds,
            BytesMax = stream.BytesMax,
            BacklogBytesMax = stream.BacklogBytesMax,
        })];
    }

    /// <summary>Must follow the keys, which would otherwise be captured. Returns why some streams do not capture.
    /// </summary>
    public static async Task<List<string>> RunAsync(
        Uri admin, IReadOnlyList<ChangeDefinition> streams, WorkProgress progress, CancellationToken stop)
    {
        using var client = new AdminClient(admin, ChangesCommand.Timeout);
        List<string> problems = [];
        foreach (var stream in streams)
        {
            try
            {
                await client.PutAsync(
                    $"changes/{stream.Name}", RequestOf(stream), AdminJson.Default.ChangeStreamRequest, stop);
                progress.Say(Notice(stream));
            }
            catch (AdminProblemException problem)
            {
                problems.Add($"{stream.Name}: {problem.Message}");
            }
        }
        return problems;
    }

    public static string Notice(ChangeDefinition stream) => $"the change stream {stream.Name} continues after a "
        + $"resync entry; stop it with 'ctl changes delete {stream.Name}' if it has no consumer";

    private static ChangeStreamRequest RequestOf(ChangeDefinition stream) => new()
    {
        Match = stream.Match,
        Database = stream.Database == ChangeDefinition.AllDatabases ? null : stream.Database,
        AllDatabases = stream.Database == ChangeDefinition.AllDatabases,
        HasValues = stream.HasValues,
        Partitions = stream.Partitions,
        RetentionSeconds = stream.RetentionMs / 1000,
        BytesMax = stream.BytesMax,
        BacklogBytesMax = stream.BacklogBytesMax,
        Adopt = true,
    };
}
