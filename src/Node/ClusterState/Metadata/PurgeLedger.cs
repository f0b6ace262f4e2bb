using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>The result's id is that of the new purge.</summary>
public sealed record BeginPurge : MetaCommand
{
    public override Feature RequiredFeature() => Features.Purges;
}

/// <summary>Numbers the purges, and removes the names of deleted users and function libraries from the events.
/// </summary>
internal static class PurgeLedger
{
    private const string Placeholder = "(purged)";

    public static MetaResult Begin(MetaChange change)
    {
        var (state, cluster) = (change.State, change.State.Cluster!);
        // The log of a demoted cluster is final, and a purge would add entries to it.
        if (RoleRecord.Of(cluster).Role is not (ClusterRole.Primary or ClusterRole.Standby))
            return MetaResult.Refused("only a primary or a standby can be purged; see `ctl standby status`");
        foreach (var record in state.Events.Values.ToArray())
        {
            if (record.Data is { Audit: { } audit } data && Redact(audit, state) is var redacted && redacted != audit)
                state.Set(change.Store, change.Index, record with { Data = data with { Audit = redacted } });
        }
        var id = Math.Max(cluster.LastPurge, cluster.NumberFloor) + 1;
        change.Set(cluster with { LastPurge = id });
        return new MetaResult(true, "", id);
    }

    private static EventAudit Redact(EventAudit audit, MetaState state)
    {
        var hasNames = audit.Action.Split(' ')[0] is "ACL" or "FUNCTION";
        return audit with
        {
            User = Exists(audit.User) ? audit.User : Placeholder,
            Target = !hasNames || audit.Target.Split(' ').All(Exists) ? audit.Target : Placeholder,
        };

        bool Exists(string name) => name is "" or "default"
            || state.Users?.Rules.ContainsKey(name) == true || state.Scripts.Libraries.ContainsKey(name);
    }
}
