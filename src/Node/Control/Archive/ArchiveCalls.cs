using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Archive;

/// <summary>The requests that a continuous backup sends to the nodes. Thread-safe.</summary>
internal sealed class ArchiveCalls(MetadataAccess access)
{
    /// <summary>A node that hangs must not delay the backup of the shards that have a majority without it.</summary>
    private static readonly TimeSpan s_surveyWait = TimeSpan.FromSeconds(2);

    /// <inheritdoc cref="ReplicaReport.Process"/>
    public long Process { get; } = Random.Shared.NextInt64(1, long.MaxValue);

    public static Question<bool, ReplicaReport[]> Survey { get; } =
        Formats.Json<bool, ReplicaReport[]>(ControlKind.ReportReplicas, () => ArchiveJson.Default);

    public static Question<UploadOrder, UploadResult> Upload { get; } =
        Formats.Json<UploadOrder, UploadResult>(ControlKind.Upload, () => ArchiveJson.Default);

    public static Question<ArchiveProgress, bool> Announce { get; } =
        Formats.Json<ArchiveProgress, bool>(ControlKind.AnnounceArchive, () => ArchiveJson.Default);

    private IEnumerable<int> Nodes => access.Routing.Map.Nodes.Select(node => node.Number);

    /// <summary>Returns the reports of the nodes that answer in time, by shard.</summary>
    public async Task<ILookup<int, ReplicaReport>> SurveyAsync(CancellationToken stop)
    {
        var asked = Nodes.Select(node => access.AskAsync(node, Survey, true, stop)).ToArray();
        await ((Task)Task.WhenAll(asked)).WaitAsync(s_surveyWait, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var answers = await Task.WhenAll(asked.Where(answer => answer.IsCompleted));
        return answers.SelectMany(answer => answer.Value ?? []).ToLookup(replica => replica.Shard);
    }

    public async Task<UploadResult> UploadAsync(UploadOrder order, CancellationToken stop)
    {
        order = order with { Id = Guid.NewGuid() };
        while (true)
        {
            var answer = await access.AskAsync(order.Node, Upload, order, stop);
            var result = answer.Value ?? new UploadResult { Problem = answer.Error };
            if (result.IsRunning)
                continue;
            var name = access.Routing.Map.Node(order.Node)?.Name;
            return result.Problem is null ? result : result with { Problem = $"on {name}: {result.Problem}" };
        }
    }

    /// <summary>Does not wait for the answers, because the next round repeats it.</summary>
    public void AnnounceToAll(ArchiveProgress progress)
    {
        foreach (var node in Nodes)
            _ = access.AskAsync(node, Announce, progress, CancellationToken.None);
    }
}
