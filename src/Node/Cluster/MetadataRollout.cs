using Microsoft.Extensions.Logging;
using ShardStore.Engine;
using ShardStore.Node.Routing;

namespace ShardStore.Node.Cluster;

/// <summary>Waits until all nodes have applied a change of the users or the scripts. A follower learns of a commit
/// slightly after the leader, and would honor a revoked permission or miss a new function in between.</summary>
internal sealed partial class MetadataRollout(MetadataAccess access, ControlKind question, ILogger log)
{
    /// <summary>A node that hangs must not prevent the change.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_pollPeriod = TimeSpan.FromMilliseconds(5);

    public Task WaitAsync(long version)
    {
        var map = access.Routing.Map;
        return map.Level < CommandLevel.Release12 ? Task.CompletedTask
            : Task.WhenAll(map.Nodes.Select(node => WaitAsync(node, version)));
    }

    private async Task WaitAsync(NodeEntry node, long version)
    {
        using var deadline = new CancellationTokenSource(s_timeout);
        try
        {
            // A node that is down catches up before it serves clients again.
            while (await AskAsync(node.Number).WaitAsync(deadline.Token).ConfigureAwait(false) is { Ok: true } reply
                && (long)reply.Index < version)
            {
                await Task.Delay(s_pollPeriod, deadline.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            NotConfirmed(log, node.Name, version, question == ControlKind.UsersVersion ? "users" : "scripts");
        }
    }

    private Task<ControlReply> AskAsync(int node) => access.Host.CallAsync<ControlReply>(
        done => access.Control.Ask(node, new ControlRequest { Id = 0, Kind = question }, done));

    [LoggerMessage(5206, LogLevel.Warning,
        "{Node} did not confirm version {Version} of the {Subject} in time; it will apply it when it catches up")]
    private static partial void NotConfirmed(ILogger log, string node, long version, string subject);
}
