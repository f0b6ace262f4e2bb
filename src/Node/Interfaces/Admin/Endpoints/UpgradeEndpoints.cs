using Microsoft.AspNetCore.Http;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Shows and finalizes an upgrade. Every member records the new level in its data directory before the
/// metadata enables it, so no directory that an older release would open ever holds a newer format.</summary>
internal sealed class UpgradeEndpoints(AdminContext context)
{
    private const int AsksMax = 25;
    private static readonly TimeSpan s_rolloutMax = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan s_rolloutPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_reconnectPause = TimeSpan.FromMilliseconds(100);

    public async Task GetAsync(HttpContext http) =>
        await AdminContext.WriteAsync(http, await ViewAsync(http.RequestAborted), AdminJson.Default.UpgradeView);

    public async Task FinalizeAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var view = UpgradeViews.Of(reading, await ReleasesAsync(reading, http.RequestAborted));
        if (view.Obstacles.Count > 0)
            throw AdminProblem.Refused($"The upgrade cannot be finalized. {string.Join(' ', view.Obstacles)}");
        // From here on there is no way back, so a caller that disconnects must not leave the work half done.
        if (!view.IsFinalized)
            await FinalizeAsync(reading, CancellationToken.None);
        await AwaitRolloutAsync(reading, view.IsFinalized, http.RequestAborted);
        await GetAsync(http);
    }

    private async Task FinalizeAsync(ClusterReading reading, CancellationToken cancellation)
    {
        const string advice = "A rollback may no longer be possible; run ctl upgrade finalize again.";
        const ulong level = CommandLevel.Current;
        var replies = await AskAllAsync(reading, NodeQuestions.PrepareFinalization, level, cancellation);
        foreach (var (node, reply) in replies)
        {
            if (!reply.Ok)
                throw AdminProblem.Later($"{node.Name} could not prepare for the new formats: {reply.Error}. {advice}");
        }
        var command = new FinalizeUpgrade(CommandLevel.Current, [.. reading.View.Nodes.Select(node => node.Number)]);
        var result = await context.Source.ProposeAsync(command, cancellation);
        if (!result.Ok)
            throw AdminProblem.Later($"The finalization was not confirmed: {result.Error}. {advice}");
    }

    /// <summary>A client that is started next may use a new feature through any node. A repeated finalization does not
    /// wait for a node that has stopped since, because that node catches up before it serves again.</summary>
    private async Task AwaitRolloutAsync(ClusterReading reading, bool isRepeated, CancellationToken cancellation)
    {
        var clock = context.Source.Clock;
        var deadlineMicros = clock.MonotonicMicros + (long)s_rolloutMax.TotalMicroseconds;
        while (true)
        {
            string[] lagging = [.. (await ReleasesAsync(reading, cancellation))
                .Where(each => each.Release is { } release
                    ? release.FinalizedLevel < CommandLevel.Current
                    : !isRepeated || !reading.IsDown(each.Node.Number))
                .Select(each => each.Node.Name)];
            if (lagging.Length == 0)
                return;
            if (clock.MonotonicMicros >= deadlineMicros)
            {
                throw AdminProblem.Later($"The finalization was committed, but {string.Join(", ", lagging)} did not "
                    + "confirm it and may still reject the new features. Check ctl status, and run ctl upgrade "
                    + "finalize again.");
            }
            await Task.Delay(s_rolloutPause, cancellation);
        }
    }

    private async Task<UpgradeView> ViewAsync(CancellationToken cancellation)
    {
        var reading = await context.ReadAsync(cancellation);
        return UpgradeViews.Of(reading, await ReleasesAsync(reading, cancellation));
    }

    private async Task<(NodeRecord Node, NodeRelease? Release)[]> ReleasesAsync(
        ClusterReading reading, CancellationToken cancellation) =>
        [.. (await AskAllAsync(reading, NodeQuestions.Describe, default, cancellation))
            .Select(answer => (answer.Node, answer.Reply.Value?.Release))];

    private Task<(NodeRecord Node, Answer<TReply> Reply)[]> AskAllAsync<TRequest, TReply>(
        ClusterReading reading, Question<TRequest, TReply> question, TRequest request,
        CancellationToken cancellation) =>
        Task.WhenAll(reading.View.Nodes.Select(
            async node => (node, await AskAsync(reading, node.Number, question, request, cancellation))));

    /// <summary>An upgrade is finalized right after the last restart. That node is ready as soon as it reaches a
    /// majority, which can be before this node has connected to it again.</summary>
    private async Task<Answer<TReply>> AskAsync<TRequest, TReply>(
        ClusterReading reading, int node, Question<TRequest, TReply> question, TRequest request,
        CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var reply = await context.Source.AskAsync(node, question, request, cancellation);
            if (reply is not { IsUnanswered: true, MayBeDone: false } || reading.IsDown(node) || attempt == AsksMax)
                return reply;
            await Task.Delay(s_reconnectPause, cancellation);
        }
    }
}
