using Microsoft.AspNetCore.Http;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Members come and go.</summary>
internal sealed class MemberEndpoints(AdminContext context)
{
    private const int NameMax = 64;
    private const int NonceMax = 64;

    /// <summary>Leaves time for the removal itself before `ctl` gives up.</summary>
    private static readonly TimeSpan s_releaseTimeout = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan s_releasePause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_settleTimeout = TimeSpan.FromSeconds(2);

    public async Task EnterAsync(HttpContext http)
    {
        var asked = await AdminContext.BodyAsync(http, AdminJson.Default.EntryRequest);
        Check(asked);
        // Without data, a node of an earlier release sends a greeting that this release rejects.
        if (!http.Request.Query.ContainsKey("level"))
        {
            throw AdminProblem.Refused($"{asked.Name} runs an earlier release; a new node must run release "
                + $"{CommandLevel.ReleaseOf(CommandLevel.Current)} or later");
        }
        var record = new NodeRecord(
            0, asked.Name, "", asked.Host, asked.Port, asked.PeerPort, asked.AdminPort, asked.Zone, asked.CapacityCores,
            Draining: false)
        {
            PeerHost = asked.PeerHost,
        };
        var number = 0;
        var lost = asked.Replaces == true ? FindReplaced(await context.ReadAsync(http.RequestAborted), asked) : null;
        var changed = await context.ChangeAsync(
            lost is null ? new AdmitNode(record, asked.Nonce) : new ReplaceNode(record, asked.Nonce, lost.Number),
            (result, view) => view.Nodes.Any(node => node.Number == (number = (int)result.Id)), http.RequestAborted);
        var view = new EntryView
        {
            ClusterId = context.Source.PeerClusterId,
            Number = number,
            PeerSecret = context.Source.PeerSecret,
            Members = [.. changed.View.Nodes.Where(node => !node.IsAbsent).Select(node =>
                new MemberAddress(node.Number, node.Name, node.PeerHost, node.PeerPort))],
        };
        await AdminContext.WriteAsync(http, view, AdminJson.Default.EntryView);
    }

    public async Task RemoveAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var name = Path.Text(http, "name");
        var node = reading.Find(name) ?? throw AdminProblem.UnknownNode("node", name, reading.NodeNames);
        // The metadata itself refuses a node that holds replicas, and the last one.
        if (reading.View.Nodes.Length > 1 && !reading.View.Shards.Any(shard => IsOn(shard, node)))
        {
            await RequireMajorityWithoutAsync(reading, node, http.RequestAborted);
            if (reading.IsReachable(node.Number))
                await ReleaseClientsAsync(node);
        }
        // A drained controller gives up its leadership at about this time, which leaves the outcome unknown.
        var result = await context.Source.ProposeAsync(new RemoveNode(node.Number), http.RequestAborted);
        if (result is { IsFinal: false, WasNotProposed: false })
            result = await context.Source.ProposeAsync(new RemoveNode(node.Number), http.RequestAborted);
        // A node that has removed itself may be disconnected before it learns of that.
        if (result.Ok && node.Number != reading.SelfNode)
            await context.SeenAsync(IsRemoved, http.RequestAborted);
        else if (await context.TryAwaitAsync(IsRemoved, s_settleTimeout, http.RequestAborted) is null)
            AdminContext.Check(result with { Error = reading.Names.In(result.Error) });
        http.Response.StatusCode = StatusCodes.Status204NoContent;

        bool IsRemoved(MetaView view) => view.Nodes.All(now => now.Number != node.Number);
    }

    public async Task RemovalAsync(HttpContext http)
    {
        var number = Path.Number(http, "number") is <= ushort.MaxValue and var given
            ? (int)given
            : throw AdminProblem.BadQuery("number", Path.Text(http, "number"), "the number of a node");
        var removed = (await context.Source.ViewAsync(http.RequestAborted)).Removed.GetValueOrDefault(number);
        var view = new RemovalView(context.Source.PeerClusterId, removed is { IsLost: false });
        await AdminContext.WriteAsync(http, view, AdminJson.Default.RemovalView);
    }

    public Task ScalingAsync(HttpContext http) => context.WithRoundAsync(http, (reading, round) =>
        AdminContext.WriteAsync(http, ScalingViews.Of(reading, round), AdminJson.Default.ScalingView));

    /// <summary>A removed node is disconnected at once, so the other voters must be able to continue without it.
    /// </summary>
    private async Task RequireMajorityWithoutAsync(
        ClusterReading reading, NodeRecord node, CancellationToken cancellation)
    {
        // The controller takes the vote of a drained node away in a moment where that is necessary.
        if (await context.TryAwaitAsync(IsDispensable, s_settleTimeout, cancellation) is null)
        {
            throw AdminProblem.Refused($"The cluster metadata has no majority without the vote of {node.Name}. Start "
                + $"the nodes that are down, and drain {node.Name} before you remove it.");
        }

        bool IsDispensable(MetaView now) => !now.Voters.Contains(node.Number)
            || now.Voters.Count(voter => voter != node.Number && !reading.IsDown(voter)) > now.Voters.Count / 2;
    }

    /// <summary>Neither a slow client nor a node that hangs prevents the removal.</summary>
    private async Task ReleaseClientsAsync(NodeRecord node)
    {
        using var limit = new CancellationTokenSource(s_releaseTimeout);
        await RepeatAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task RepeatAsync()
        {
            while (await context.Source.AskAsync(node.Number, NodeQuestions.ReleaseClients, TimeSpan.Zero, limit.Token)
                is { IsUnanswered: true } or { Value: true })
                await Task.Delay(s_releasePause, limit.Token);
        }
    }

    /// <summary>The member whose place the joining node takes, if any. Its disk can never be used again afterward, so
    /// it is not given up while it may be the only way to restore a shard's majority.</summary>
    private static NodeRecord? FindReplaced(ClusterReading reading, EntryRequest asked)
    {
        if (reading.Find(asked.Name) is not { } lost || lost.EntryNonce == asked.Nonce)
            return null;
        if (!reading.IsDown(lost.Number))
            throw AdminProblem.Later($"{lost.Name} is already a member, and can be replaced only once it is down");
        if (reading.View.Shards.FirstOrDefault(shard => IsOn(shard, lost) && !HasMajority(shard)) is { } broken)
        {
            throw AdminProblem.Later($"{lost.Name} cannot be replaced, because shard {broken.Id} has no majority "
                + "without it; start the nodes that are down with their data, or run `shardstore ctl recover plan`");
        }
        return lost;

        bool HasMajority(ShardRecord shard) => shard.Replicas.Count(replica => replica.IsVoter)
            < 2 * shard.Replicas.Count(replica => replica.IsVoter && !reading.IsDown(replica.Node));
    }

    private static bool IsOn(ShardRecord shard, NodeRecord node) =>
        shard.Replicas.Any(replica => replica.Node == node.Number);

    private static void Check(EntryRequest asked)
    {
        Require(asked.Name is { Length: > 0 and <= NameMax }, "name", asked.Name, $"1 to {NameMax} characters");
        Require(asked.Nonce is { Length: > 0 and <= NonceMax }, "nonce", asked.Nonce, $"1 to {NonceMax} characters");
        RequireHost("host", asked.Host);
        RequireHost("peerHost", asked.PeerHost);
        RequirePort("port", asked.Port);
        RequirePort("peerPort", asked.PeerPort);
        RequirePort("adminPort", asked.AdminPort);
        Require(asked.Zone is { Length: <= NameMax }, "zone", asked.Zone, $"at most {NameMax} characters");
        Require(asked.CapacityCores is >= 0.05 and <= 1024, "capacityCores", asked.CapacityCores, "0.05 to 1024");
    }

    private static void RequireHost(string field, string host) => Require(
        host is { Length: > 0 } && Uri.CheckHostName(host) != UriHostNameType.Unknown, field, host,
        "a host name or an address");

    private static void RequirePort(string field, int port) =>
        Require(port is >= 1 and <= 65535, field, port, "1 to 65535");

    private static void Require(bool holds, string field, object? value, string allowed)
    {
        if (!holds)
            throw AdminProblem.BadBody($"{field} '{value}': must be {allowed}");
    }
}
