using System.Diagnostics;
using Microsoft.Extensions.Logging;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Waits until all nodes have applied a change of the users, scripts or parameters. A follower learns of a
/// commit slightly after the leader, and would honor a revoked permission or miss a new function in between.</summary>
internal sealed partial class MetadataRollout(MetadataAccess access, Question<Empty, long> question, ILogger log)
{
    /// <summary>A node that hangs must not prevent the change.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_pollPeriod = TimeSpan.FromMilliseconds(5);

    /// <summary>Is long enough for an election of the metadata group.</summary>
    private static readonly TimeSpan s_commitTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_retryPeriod = TimeSpan.FromMilliseconds(100);

    /// <summary>Commits a change whose result is the new version, and waits for that version.</summary>
    public async Task<MetaResult> CommitAsync(MetaCommand change, bool isIdempotent)
    {
        for (var started = Stopwatch.GetTimestamp(); ; await Task.Delay(s_retryPeriod).ConfigureAwait(false))
        {
            var result = await access.Host.CallAsync<MetaResult>(done => access.Meta.Propose(change, done))
                .ConfigureAwait(false);
            if (result.Ok)
                await WaitAsync(result.Id).ConfigureAwait(false);
            var mayRetry = result.WasNotProposed || (!result.IsFinal && isIdempotent);
            if (result.Ok || !mayRetry || Stopwatch.GetElapsedTime(started) > s_commitTimeout)
                return result;
        }
    }

    public Task WaitAsync(long version) =>
        Task.WhenAll(access.Routing.Map.Nodes.Select(node => WaitAsync(node, version)));

    private async Task WaitAsync(NodeEntry node, long version)
    {
        using var deadline = new CancellationTokenSource(s_timeout);
        try
        {
            // A node that is down catches up before it serves clients again.
            while (await access.AskAsync(node.Number, question, default, deadline.Token).ConfigureAwait(false)
                is { Ok: true, Value: var applied } && applied < version)
            {
                await Task.Delay(s_pollPeriod, deadline.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            NotConfirmed(log, node.Name, version, question.Kind switch
            {
                ControlKind.UsersVersion => "users",
                ControlKind.ScriptsVersion => "scripts",
                _ => "parameters",
            });
        }
    }

    [LoggerMessage(5206, LogLevel.Warning,
        "{Node} did not confirm version {Version} of the {Subject} in time; it will apply it when it catches up")]
    private static partial void NotConfirmed(ILogger log, string node, long version, string subject);
}
