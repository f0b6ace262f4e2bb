using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Archive;

/// <summary>The requests that a continuous backup sends to the nodes. Owned by the first loop.</summary>
internal sealed class ArchiveCalls(MetadataAccess access)
{
    private long _orderCount;

    public static Question<bool, ReplicaReport[]> Survey { get; } =
        Define<bool, ReplicaReport[]>(ControlKind.ReportReplicas);

    public static Question<UploadOrder, UploadResult> Upload { get; } =
        Define<UploadOrder, UploadResult>(ControlKind.Upload);

    public static Question<ArchiveProgress, bool> Announce { get; } =
        Define<ArchiveProgress, bool>(ControlKind.AnnounceArchive);

    /// <inheritdoc cref="ReplicaReport.Process"/>
    public long Process { get; } = (long)(access.Host.Options.Seed & long.MaxValue) | 1;

    public int[] Nodes => [.. access.Routing.Map.Nodes.Select(node => node.Number)];

    /// <summary>Repeats an order until it has a result, or until that is no longer wanted.</summary>
    public void Order(UploadOrder order, Func<bool> isWanted, Action<UploadResult> done)
    {
        byte[] id = [.. BitConverter.GetBytes(Process), .. BitConverter.GetBytes(++_orderCount)];
        order = order with { Id = new Guid(id) };
        access.Questions.Ask(order.Node, Upload, order, OnAnswer);

        void OnAnswer(Answer<UploadResult> answer)
        {
            var result = answer.Value ?? new UploadResult { Problem = answer.Error };
            var name = access.Routing.Map.Node(order.Node)?.Name;
            if (!result.IsRunning)
                done(result.Problem is null ? result : result with { Problem = $"on {name}: {result.Problem}" });
            else if (isWanted())
                access.Questions.Ask(order.Node, Upload, order, OnAnswer);
        }
    }

    private static Question<TRequest, TReply> Define<TRequest, TReply>(ControlKind kind) =>
        Formats.Json<TRequest, TReply>(kind, () => ArchiveJson.Default, isLarge: true);
}
