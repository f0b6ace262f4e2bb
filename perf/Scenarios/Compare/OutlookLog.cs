using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Compare;

/// <summary>What the controller said lies ahead of the nodes, and why one shard moves or stays, once a second.
/// </summary>
internal sealed class OutlookLog(AdminApi api, int shard)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private readonly Dictionary<(string Node, long Second), NodeForecastView> _said = [];
    private readonly Dictionary<long, string> _reasons = [];

    public async Task RunAsync(CancellationToken stop)
    {
        using var pace = new PeriodicTimer(Pause);
        await using var registration = stop.Register(pace.Dispose);
        while (await pace.WaitForNextTickAsync(CancellationToken.None))
        {
            var all = await api.NodeForecastsAsync();
            foreach (var said in all)
                _said[(said.Node, said.StartUnixMs / 1000)] = said;
            // The first sentence says where the shard is, the second why.
            if (all.Count > 0 && (await api.SentencesAsync(shard)).ElementAtOrDefault(1) is { } reason)
                _reasons[all[0].StartUnixMs / 1000] = reason;
        }
    }

    /// <summary>Of a node in a second; null where no round was heard of.</summary>
    public NodeForecastView? At(string node, long second) => _said.GetValueOrDefault((node, second));

    /// <summary>Why the shard moves or stays, as it was said in a second; null where nothing was heard.</summary>
    public string? ReasonAt(long second) => _reasons.GetValueOrDefault(second);
}
