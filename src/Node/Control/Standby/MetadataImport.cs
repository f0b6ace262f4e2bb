using System.Collections.Immutable;
using System.Text.Json.Nodes;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;

namespace ShardStore.Node.Control.Standby;

/// <summary>Gives a standby the users, functions, settings and tenants of its primary. The rest of the balancing policy
/// names the zones and providers of the other site, and stays behind.</summary>
/// <param name="Name">The object in the repository.</param>
/// <param name="Archived">Its content.</param>
internal sealed record MetadataImport(string Name, ArchivedMetadata Archived)
{
    private const string DefaultUser = "default";
    private const string Tenants = "tenants";

    /// <summary>Compiling them takes too long for a loop.</summary>
    private readonly FunctionLibrary[] _libraries = Array.ConvertAll(Archived.Libraries, FunctionLibrary.Load);

    public ImmutableArray<string> Users => [.. Archived.Users.Keys.Order(StringComparer.Ordinal)];

    public ChangeCatalog Changes => new(Archived.StreamsVersion, Archived.ChangeStreams ?? [])
    {
        Retired = Archived.RetiredStreams,
    };

    /// <summary>Returns null once the standby has everything.</summary>
    /// <exception cref="PolicyException">The tenants do not fit the standby's policy.</exception>
    public MetaCommand? NextChange(MetaState state, StandbyRecord standby, Func<string> defaultPolicy) =>
        ChangeUsers(state.Users, standby.Users) ?? ChangeLibrary(state.Scripts) ?? ChangeSettings(state.Cluster!)
        ?? (MetaCommand?)ChangeTenants(state.Policy, defaultPolicy);

    private static bool IsOpen(string rules) => rules.StartsWith("on nopass", StringComparison.Ordinal);

    private SetUsers? ChangeUsers(UserRecords? own, ImmutableArray<string> imported)
    {
        var before = own?.Rules ?? ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);
        // An open primary must not open a protected standby.
        var users = Archived.Users.Where(user => user.Key != DefaultUser || !IsOpen(user.Value)
            || IsOpen(before.GetValueOrDefault(DefaultUser, user.Value)));
        var after = before.RemoveRange(imported.Except([DefaultUser, .. Archived.Users.Keys])).SetItems(users);
        return after.SequenceEqual(before) ? null : new SetUsers(after, own?.Version ?? 0);
    }

    /// <summary>Deletions come first, because a function may have moved to another library.</summary>
    private MetaCommand? ChangeLibrary(ScriptState scripts)
    {
        var outdated = scripts.Libraries.Values.FirstOrDefault(
            own => !Array.Exists(_libraries, library => library.Source.AsSpan().SequenceEqual(own.Source)));
        return outdated is not null ? new DeleteLibrary(outdated.Name)
            : Array.Find(_libraries, library => !scripts.Libraries.ContainsKey(library.Name)) is { } missing
            ? new AddLibraries([missing], LibraryPolicy.Replace) : null;
    }

    private SetParameters? ChangeSettings(ClusterRecord cluster) =>
        Archived.Settings?.Except(cluster.Parameters ?? []).ToImmutableSortedDictionary() is { Count: > 0 } changed
            ? new SetParameters(changed) : null;

    private SetPolicy? ChangeTenants(PolicyRecord? own, Func<string> defaultPolicy)
    {
        var wanted = TenantsOf(Archived.Policy);
        if (JsonNode.DeepEquals(wanted, TenantsOf(own?.Json)))
            return null;
        var policy = PolicyDocument.ReadObject(own?.Json ?? defaultPolicy());
        policy[Tenants] = wanted.DeepClone();
        PolicyDocument.Parse(policy.ToJsonString());
        return new SetPolicy(policy.ToJsonString()) { Replaces = own?.Version ?? 0 };

        static JsonNode TenantsOf(string? json) =>
            (json is null ? null : PolicyDocument.ReadObject(json)[Tenants]) ?? new JsonArray();
    }
}
