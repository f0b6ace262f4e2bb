using System.Text.Json;
using System.Text.Json.Serialization;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Control.Scaling;

/// <summary>Starts and stops the machines or processes of nodes.</summary>
internal interface IScaleProvider
{
    /// <summary>It appears in alerts, so it contains no secret.</summary>
    string Name { get; }

    /// <summary>False if a canceled call may continue elsewhere, and stop a node that joins after it.</summary>
    bool StopsWhenCanceled => true;

    /// <summary>The members of which one may be removed next.</summary>
    IEnumerable<NodeRecord> Stoppable(IReadOnlyList<NodeRecord> members) => members;

    /// <summary>The same request may come again, also from another node.</summary>
    /// <param name="request">The desired state.</param>
    /// <param name="isCurrent">Confirms through consensus that no other controller has replaced the request.</param>
    /// <param name="stop">Ends the call.</param>
    /// <exception cref="IOException">The request failed, perhaps after it had some effect.</exception>
    Task ScaleAsync(ScaleRequest request, Func<Task<bool>> isCurrent, CancellationToken stop);
}

internal static class ScaleProviders
{
    public const string Advice = "start all nodes with --scaling-statefulset, --scaling-command or --scaling-url, "
        + "or use `shardstore dev --processes`";

    public static IScaleProvider? Of(ScalingOptions options) => options switch
    {
        { StatefulSet: { } name } => new StatefulSetProvider(new KubernetesApi(options.Kubernetes!), name),
        { Command: { } command } => new CommandProvider(command),
        { Url: { } url } => new WebhookProvider(url, options.TokenFile),
        _ => null,
    };
}

/// <summary>Asks for a total of <paramref name="Nodes"/> running nodes, among them all
/// <paramref name="Members"/>.</summary>
internal sealed record ScaleRequest(long Operation, string Action, int Nodes, IReadOnlyList<string> Members)
{
    public const string ScaleOut = "scaleOut";
    public const string ScaleIn = "scaleIn";

    public string ClusterId { get; init; } = "";

    /// <summary>It grows with every call, so a provider can ignore a delayed one.</summary>
    public long Sequence { get; init; }

    /// <summary>The zone for each missing node.</summary>
    public IReadOnlyList<string> Zones { get; init; } = [];

    /// <summary>The node that was removed, if any.</summary>
    public string? Node { get; init; }

    public static ScaleRequest Of(MetaView view)
    {
        var (operation, members) = (view.Scaling.Operation!, view.Nodes.Length);
        var isOut = operation.Stage == ScaleStage.Starting;
        var zones = view.Nodes.Select(node => node.Zone).ToList();
        var weights = new ZoneWeights(view);
        while (isOut && zones.Count < operation.Nodes)
            zones.Add(zones.CountBy(zone => zone).MinBy(zone => weights.Fullness(zone.Key, zone.Value)).Key);
        string[] names = [.. view.Nodes.Select(node => node.Name)];
        return new ScaleRequest(operation.Id, isOut ? ScaleOut : ScaleIn, zones.Count, names)
        {
            ClusterId = view.Map.ClusterId,
            Sequence = view.Scaling.Version,
            Zones = zones[members..],
            // The name may have been reused between two attempts.
            Node = names.Contains(operation.NodeName) ? null : operation.NodeName,
        };
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, ScaleJson.Default.ScaleRequest);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ScaleRequest))]
internal sealed partial class ScaleJson : JsonSerializerContext;
