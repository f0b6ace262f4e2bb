using System.Diagnostics;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Network.Transport;
using ShardStore.Storage.Identity;

namespace ShardStore.Node.Hosting;

/// <summary>How a new node becomes a member of a cluster that exists: it asks any member's admin API, once in its life.
/// </summary>
internal static class ClusterEntry
{
    /// <summary>An election of the meta group fits in.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    /// <summary>For a cluster that answers. It may be waiting for a scaling provider, or to declare a node down.
    /// </summary>
    private static readonly TimeSpan s_answeredPatience = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(300);

    /// <exception cref="IOException">Nobody answered, or the cluster said no; the text says which.</exception>
    public static async Task<ClusterMembership> AskAsync(NodeOptions options, CancellationToken stop)
    {
        var request = RequestOf(options);
        var began = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                return await AskAnyAsync(options.Enter!, request, stop);
            }
            catch (Exception problem) when (problem is AdminProblemException or IOException)
            {
                var patience = problem is AdminProblemException { Type: not null } ? s_answeredPatience : s_patience;
                if (problem is AdminProblemException { IsFinal: true } || began.Elapsed > patience)
                    throw new IOException($"--join-existing {options.Enter}: {problem.Message}", problem);
            }
            // The nonce makes a second try the same entry, and members may have other addresses by then.
            await Task.Delay(s_pause, stop);
        }
    }

    /// <summary>True only if a member of the directory's own cluster confirms it. A removed node held no
    /// replica.</summary>
    public static async Task<bool> WasRemovedAsync(
        NodeOptions options, NodeIdentity identity, ILogger logger, CancellationToken stop)
    {
        if (options.Enter is null)
            return false;
        var members = await Seeds.FindAsync([options.Enter], stop);
        var answers = await Task.WhenAll(members.Select(async member =>
        {
            using var client = new AdminClient(new Uri($"http://{member}"));
            try
            {
                return await client.GetAsync($"removals/{identity.NodeNumber}", AdminJson.Default.RemovalView, stop);
            }
            catch (Exception unanswered) when (unanswered is AdminProblemException or IOException)
            {
                ControllerLog.RemovalUnknown(logger, $"{member}", unanswered.Message);
                return null;
            }
        }));
        return answers.Contains(new RemovalView(identity.ClusterId, IsRemoved: true));
    }

    /// <summary>One member after the other, until one answers.</summary>
    private static async Task<ClusterMembership> AskAnyAsync(
        HostPort enter, EntryRequest request, CancellationToken stop)
    {
        AdminProblemException? problem = null;
        foreach (var member in await Seeds.FindAsync(enter, stop))
        {
            using var client = new AdminClient(new Uri($"http://{member}"));
            try
            {
                if (await IsOutdatedAsync(client, stop))
                    throw new UsageException($"--join-existing {enter}: {member} {OutdatedPeerException.Reason}");
                var json = await client.PostAsync(
                    $"nodes?level={CommandLevel.Current}", request, AdminJson.Default.EntryRequest, stop);
                return MembershipOf(client.Parse(json, AdminJson.Default.EntryView));
            }
            catch (AdminProblemException unanswered) when (!unanswered.IsFinal)
            {
                // The reason that a member has given is more useful than the silence of another.
                problem = problem?.Type is null ? unanswered : problem;
            }
        }
        throw problem!;
    }

    /// <summary>An older cluster would admit this node, and then reject all its connections.</summary>
    private static async Task<bool> IsOutdatedAsync(AdminClient client, CancellationToken stop)
    {
        try
        {
            var upgrade = await client.GetAsync("upgrade", AdminJson.Default.UpgradeView, stop);
            return Version.Parse(upgrade.FormatRelease) < Version.Parse(CommandLevel.ReleaseOf(CommandLevel.Previous));
        }
        catch (AdminProblemException problem) when (problem.Type is not null)
        {
            // Releases before 1.3.0 lack the route. The request to join reports any other problem.
            return problem.Type == AdminProblem.KindPrefix + "unknown-path";
        }
    }

    private static EntryRequest RequestOf(NodeOptions options) => new()
    {
        Name = options.Id,
        Host = options.Announce.Host,
        Port = options.Announce.Port,
        PeerHost = options.PeerAnnounce.Host,
        PeerPort = options.PeerListen.Port,
        AdminPort = options.AnnounceAdminPort,
        Zone = options.Zone,
        CapacityCores = options.CapacityCores,
        Nonce = RandomNumberGenerator.GetHexString(32),
        Replaces = options.Scaling.RejoinVia is null ? null : true,
    };

    private static ClusterMembership MembershipOf(EntryView entry) => new(
        entry.ClusterId, entry.Number, 0,
        [.. entry.Members.Where(member => member.Number != entry.Number)
            .Select(member => new PeerAddress(member.Number, member.Name, member.PeerHost, member.PeerPort))])
    {
        Secret = entry.PeerSecret is { } key ? new PeerSecret(key, IsRequired: true, IsDistributed: false) : null,
    };
}
