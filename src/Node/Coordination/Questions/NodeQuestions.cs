using System.Text;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Coordination.Questions;

/// <summary>The questions about a node and its metadata that several parts ask. Other questions are defined where they
/// are used.</summary>
public static class NodeQuestions
{
    private static readonly ReplyFormat<NodeDescription> s_description = new(
        node => new() { Ok = true, Zone = node.Zone, Release = node.Release }, wire => new(wire.Release!, wire.Zone));

    /// <summary>Only the controller answers.</summary>
    public static Question<MetaCommand?, MetaResult> Propose { get; } = new(
        ControlKind.ProposeMeta,
        new(command => new() { Command = command }, wire => wire.Command),
        new(result => new() { Ok = true, Meta = result }, wire => wire.Meta!));

    public static Question<Empty, NodeDescription> Describe { get; } =
        new(ControlKind.TellLevel, Formats.NoRequest, s_description);

    /// <summary>Records a command level in the data directory. All nodes must be known to support it.</summary>
    public static Question<ulong, NodeDescription> PrepareFinalization { get; } = new(
        ControlKind.PrepareFinalization, new(level => new() { Index = level }, wire => wire.Index), s_description);

    /// <summary>The version that the node has applied.</summary>
    public static Question<Empty, long> UsersVersion { get; } = Version(ControlKind.UsersVersion);

    public static Question<Empty, long> ScriptsVersion { get; } = Version(ControlKind.ScriptsVersion);

    public static Question<Empty, long> ParametersVersion { get; } = Version(ControlKind.ParametersVersion);

    /// <summary>Returns the user for whom the node has forwarded an admin request, or null if the ticket is invalid.
    /// </summary>
    public static Question<TicketUse, string?> ForwardedUser { get; } = new(
        ControlKind.TellAsker,
        new(
            ask => new() { Arguments = [Encoding.UTF8.GetBytes(ask.Ticket), Encoding.UTF8.GetBytes(ask.Request)] },
            wire => wire.Arguments is [var ticket, var request]
                ? new(Encoding.UTF8.GetString(ticket), Encoding.UTF8.GetString(request)) : new("", "")),
        new(
            user => new() { Ok = true, Index = user is null ? 0UL : 1, Reply = Encoding.Latin1.GetBytes(user ?? "") },
            wire => wire.Index == 1 ? Encoding.Latin1.GetString(wire.Reply) : null));

    /// <summary>Makes a node that is about to be removed answer and disconnect its clients. The request says for how
    /// long it is unready before that, if some may have come through a load balancer. It must be repeated while the
    /// reply says that clients remain, or the node does not answer.</summary>
    public static Question<TimeSpan, bool> ReleaseClients { get; } = new(
        ControlKind.ReleaseClients,
        new(notice => new() { Index = (ulong)notice.TotalMilliseconds },
            wire => TimeSpan.FromMilliseconds((long)Math.Min(wire.Index, int.MaxValue))),
        new(hasClients => new() { Ok = true, Index = hasClients ? 1UL : 0 }, wire => wire.Index > 0));

    private static Question<Empty, long> Version(ControlKind kind) => new(
        kind, Formats.NoRequest, new(version => new() { Ok = true, Index = (ulong)version }, wire => (long)wire.Index));
}

public sealed record NodeDescription(NodeRelease Release, string? Zone);

public sealed record TicketUse(string Ticket, string Request);
