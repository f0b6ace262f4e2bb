using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Recovery;

namespace ShardStore.Node.Hosting;

/// <summary>A node that restarts without a majority never learns how much of its metadata log is committed, and what it
/// has applied may not even contain its cluster. Its status therefore assumes the whole log. Thread-safe.</summary>
internal sealed class UnconfirmedMetadata(NodeRuntime node, long startedMs)
{
    /// <summary>An ordinary start finds a leader sooner, and need not pay for the preview.</summary>
    private const long WaitMs = 4_000;

    private readonly Lazy<Task<MetaState?>> _preview = new(() => PreviewAsync(node));

    /// <summary>Must be read on the first loop.</summary>
    public bool IsNeeded => node.Core.Meta is { LeaderNode: 0, Consensus.HasRecovered: false }
        && (node.Clock.MonotonicMicros / 1000) - startedMs > WaitMs;

    /// <summary>Is null if the preview has failed, and never changes.</summary>
    public Task<MetaState?> State => _preview.Value;

    private static async Task<MetaState?> PreviewAsync(NodeRuntime node)
    {
        try
        {
            return await new SurvivorSurvey(node.Core.Hosts, node.Core.Meta).PreviewAsync();
        }
        catch (IOException)
        {
            // The preview needs disk space, and an older status is better than none.
            return null;
        }
    }
}
