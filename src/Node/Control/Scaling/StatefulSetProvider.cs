using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Control.Scaling;

/// <summary>Changes the replicas of a StatefulSet whose Pods use their own names as node ids. Kubernetes always deletes
/// the highest ordinals, so the count never falls to the ordinal of a member.</summary>
internal sealed class StatefulSetProvider(KubernetesApi api, string name) : IScaleProvider
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    public string Name => $"scaling the StatefulSet {name}";

    public IEnumerable<NodeRecord> Stoppable(IReadOnlyList<NodeRecord> members) =>
        members.Where(node => OrdinalOf(node.Name) >= 0).OrderBy(node => OrdinalOf(node.Name)).TakeLast(1);

    public async Task ScaleAsync(ScaleRequest request, Func<Task<bool>> isCurrent, CancellationToken stop)
    {
        var path = $"/apis/apps/v1/namespaces/{await api.NamespaceAsync(stop)}/statefulsets/{name}/scale";
        while (true)
        {
            var scale = await api.GetAsync(path, stop);
            var current = (int?)scale["spec"]?["replicas"] ?? 0;
            var wanted = ReplicasFor(request, current);
            // A Pod that is still terminating could join, or be mistaken for the next one with its name.
            var hasSurplus = request.Action == ScaleRequest.ScaleIn && (int?)scale["status"]?["replicas"] > wanted;
            if (wanted == current && !hasSurplus)
                return;
            if (wanted != current)
            {
                // With the resource version from before this check, a deposed controller cannot undo a later change.
                if (!await isCurrent().WaitAsync(stop))
                    throw new IOException("this node is no longer the controller");
                await PatchAsync(path, (string?)scale["metadata"]?["resourceVersion"], wanted, stop);
            }
            await Task.Delay(s_pause, stop);
        }
    }

    internal int ReplicasFor(ScaleRequest request, int current)
    {
        int[] ordinals = [.. request.Members.Select(OrdinalOf).Where(ordinal => ordinal >= 0)];
        if (ordinals.Length == 0)
            throw new IOException($"no node has the name of one of its Pods, such as {name}-0");
        return request.Action == ScaleRequest.ScaleIn
            ? Math.Min(current, ordinals.Max() + 1)
            : Math.Max(current, request.Nodes - (request.Members.Count - ordinals.Length));
    }

    private Task<JsonNode> PatchAsync(string path, string? version, int replicas, CancellationToken stop)
    {
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject { ["resourceVersion"] = version },
            ["spec"] = new JsonObject { ["replicas"] = replicas },
        };
        // Every change of a Pod's status causes a conflict, after which the caller reads the scale again.
        return api.PatchAsync(path, patch, tolerated: HttpStatusCode.Conflict, stop);
    }

    private int OrdinalOf(string node) => node.StartsWith($"{name}-", StringComparison.Ordinal)
        && int.TryParse(node.AsSpan(name.Length + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal)
            ? ordinal
            : -1;
}
