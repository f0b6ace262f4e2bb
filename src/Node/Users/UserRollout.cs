using Microsoft.Extensions.Logging;
using ShardStore.Engine;
using ShardStore.Node.Cluster;
using ShardStore.Node.Routing;

namespace ShardStore.Node.Users;

/// <summary>Waits until the other nodes have applied a change of the users. A follower learns of a commit slightly
/// after the leader, and would honor a revoked permission in between.</summary>
internal sealed class UserRollout(MetadataAccess access, ILogger log)
{
    /// <summary>A node that hangs must not prevent the users from being changed.</summary>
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
            // A node that is down catches up with the users before it serves clients again.
            while (await AskAsync(node.Number).WaitAsync(deadline.Token).ConfigureAwait(false) is { Ok: true } reply
                && (long)reply.Index < version)
            {
                await Task.Delay(s_pollPeriod, deadline.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            UserLog.NotConfirmed(log, node.Name, version);
        }
    }

    private Task<ControlReply> AskAsync(int node) => access.Host.CallAsync<ControlReply>(
        done => access.Control.Ask(node, new ControlRequest { Id = 0, Kind = ControlKind.UsersVersion }, done));
}
