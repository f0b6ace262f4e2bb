using System.Collections.Immutable;
using System.Text.Json.Nodes;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Control.Standby;

/// <summary>Gives a standby the users, functions, settings, tenants and load profiles of its primary. The rest of the
/// balancing policy names the zones and providers of the other site, and stays behind.</summary>
/// <param name="Name">The object in the repository.</param>
/// <param name="Archived">Its content.</param>
internal sealed record MetadataImport(string Name, ArchivedMetadata Archived)
{
    private const string DefaultUser = "default";
    private const string Tenants = "tenants";
    private const string Profiles = "profiles";

    /// <summary>Compiling them takes too long for a loop.</summary>
    private readonly FunctionLibrary[] _libraries = Array.ConvertAll(Archived.Libraries, FunctionLibrary.Load);

    public ImmutableArray<string> Users => [.. Archived.Users.Keys.Order(StringComparer.Ordinal)];

    public ChangeCatalog Changes => new(Archived.StreamsVersion, Archived.ChangeStreams ?? [])
    {
        Retired = Archived.RetiredStreams,
    };

    /// <summary>Returns null once the standby has everything.</summary>
    /// <exception cref="PolicyException">The tenants or the profiles do not fit the standby's policy.</exception>
    public MetaCommand? NextChange(MetaState state, StandbyRecord standby, Func<string> defaultPolicy) =>
        ChangeUsers(state.Users, standby.Users) ?? ChangeLibrary(state.Scripts) ?? ChangeSettings(state.Cluster!)
        ?? (MetaCommand?)ChangePolicy(state.Policy, standby, defaultPolicy);

    /// <summary>The primary's load profiles, with the standby's shards in place of those that have the same slots.
    /// </summary>
    public ImmutableArray<UsageProfile> ProfilesFor(ImmutableArray<StandbyShard> shards)
    {
        var ids = shards.ToDictionary(shard => shard.Source.Id, shard => shard.Id);
        var entries = shards.Select(shard => shard.Source).OrderBy(range => range.FirstSlot)
            .Select(range => new ShardEntry(range.Id, range.FirstSlot, range.LastSlot, [], 0, 0));
        // The standby may be ahead of a split or a merge, or behind it.
        var others = (Archived.ProfileRanges ?? []).Where(range => !ids.ContainsKey(range.Id));
        var map = new ShardMap(0, "", [], [.. entries]) { Retired = others.ToImmutableDictionary(range => range.Id) };
        var byNumber = PolicyDocument.ProfilesOf(Archived.Policy ?? "{}").ToLookup(each => !each.Shards.IsEmpty);
        var numbered = ProfileShards.Resolve([.. byNumber[true]], map)
            .Select(each => each with { Shards = [.. each.Shards.Where(ids.ContainsKey).Select(id => ids[id])] });
        return [.. byNumber[false], .. numbered.Where(each => !each.Shards.IsEmpty)];
    }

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

    private SetPolicy? ChangePolicy(PolicyRecord? own, StandbyRecord standby, Func<string> defaultPolicy)
    {
        var tenants = ListOf(Archived.Policy, Tenants);
        var profiles = PolicyDocument.ToNode(ProfilesFor(standby.Shards));
        if (JsonNode.DeepEquals(tenants, ListOf(own?.Json, Tenants))
            && JsonNode.DeepEquals(profiles, ListOf(own?.Json, Profiles)))
            return null;
        var policy = PolicyDocument.ReadObject(own?.Json ?? defaultPolicy());
        (policy[Tenants], policy[Profiles]) = (tenants.DeepClone(), profiles);
        PolicyDocument.Parse(policy.ToJsonString());
        return new SetPolicy(policy.ToJsonString()) { Replaces = own?.Version ?? 0 };

        static JsonArray ListOf(string? json, string name) =>
            (json is null ? null : PolicyDocument.ReadObject(json)[name]?.AsArray()) ?? [];
    }
}
