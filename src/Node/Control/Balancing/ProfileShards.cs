using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Which shards the usage profiles of a policy are about on a given map.</summary>
internal static class ProfileShards
{
    /// <summary>The profiles with present shards in place of every tag, every retired shard and the whole cluster.
    /// Where a merge has made profiles contradict each other, the first one applies.</summary>
    public static ImmutableArray<UsageProfile> Resolve(ImmutableArray<UsageProfile> profiles, ShardMap map)
    {
        ImmutableArray<UsageProfile> resolved =
        [
            .. OnShardsOf(profiles, map).Select(profile => profile.Cluster
                ? profile with { Cluster = false, Shards = [.. map.Shards.Select(shard => shard.Id)] }
                : profile),
        ];
        return map.Retired.IsEmpty ? resolved : WithoutContradictions(resolved);
    }

    /// <summary>Replaces each retired shard by those that hold its slots now.</summary>
    public static ImmutableArray<int> SuccessorsOf(ImmutableArray<int> shards, ShardMap map) =>
        !shards.Any(map.Retired.ContainsKey) ? shards
            : [.. shards.SelectMany(map.Successors).Select(shard => shard.Id).Distinct()];

    /// <summary>Throws <see cref="PolicyException"/> for a shard that the map does not have, and for contradictions
    /// between profiles that name one shard, one by its number and one by a tag, or by two tags.</summary>
    public static void Check(ImmutableArray<UsageProfile> profiles, ShardMap map)
    {
        for (var i = 0; i < profiles.Length; i++)
        {
            for (var j = 0; j < profiles[i].Shards.Length; j++)
            {
                var shard = profiles[i].Shards[j];
                if (!map.Successors(shard).Any())
                {
                    throw new PolicyException($"$.profiles[{i}].shards[{j}]",
                        $"shard {shard} does not exist; the cluster has {map.Shards.Length}");
                }
            }
        }
        if (!map.Shards.IsEmpty)
            ProfileChecks.Check(OnShardsOf(profiles, map.Retired.IsEmpty ? map : WithoutMerges(map)));
    }

    /// <summary>The policy to store in a cluster of that <see cref="CommandLevel"/>. Release 1.5.0 cannot read the
    /// field <c>cluster</c>, even if it is false.</summary>
    /// <exception cref="PolicyException">A profile names the whole cluster too early.</exception>
    public static string ForLevel(int level, string json)
    {
        if (Features.ClusterProfiles.IsEnabledAt(level))
            return json;
        var (document, isChanged) = (PolicyDocument.ReadObject(json), false);
        foreach (var profile in (document["profiles"] as JsonArray ?? []).OfType<JsonObject>())
        {
            if (profile["cluster"] is { } field && field.GetValue<bool>())
                throw new PolicyException(field.GetPath(), CommandLevel.Requirement(Features.ClusterProfiles.Level));
            isChanged |= profile.Remove("cluster");
        }
        return isChanged ? document.ToJsonString() : json;
    }

    private static ImmutableArray<UsageProfile> OnShardsOf(ImmutableArray<UsageProfile> profiles, ShardMap map) =>
    [
        .. profiles.Select(profile => profile.Tag is { } tag
            ? profile with { Tag = null, Shards = [.. ShardsOf(tag, map)] }
            : profile with { Shards = SuccessorsOf(profile.Shards, map) }),
    ];

    /// <summary>A map that is cut wherever a shard has ever begun. A policy that is valid on it stays valid.</summary>
    private static ShardMap WithoutMerges(ShardMap map)
    {
        var ranges = map.Retired.SetItems(map.Shards.Select(shard => KeyValuePair.Create(shard.Id, shard.Range)));
        int[] edges = [.. ranges.Values.Select(range => range.FirstSlot).Distinct().Order(), ShardMap.SlotCount];
        var firstId = ranges.Keys.Max() + 1;
        var pieces = edges[..^1].Select((first, i) => new ShardEntry(firstId + i, first, edges[i + 1] - 1, [], 0, 0));
        return new ShardMap(map.Epoch, map.ClusterId, [], [.. pieces]) { Retired = ranges };
    }

    private static ImmutableArray<UsageProfile> WithoutContradictions(ImmutableArray<UsageProfile> profiles)
    {
        List<UsageProfile> kept = [];
        foreach (var profile in profiles)
        {
            var taken = kept.Where(earlier => ProfileChecks.Contradict(earlier, profile))
                .SelectMany(earlier => earlier.Shards);
            if (profile.Tenant is not null)
                kept.Add(profile);
            else if (profile.Shards.Except(taken).ToImmutableArray() is [_, ..] shards)
                kept.Add(profile with { Shards = shards });
        }
        return [.. kept];
    }

    /// <summary>One, or none while the map does not cover the slot.</summary>
    private static IEnumerable<int> ShardsOf(string tag, ShardMap map) =>
        map.ShardOfSlot(HashSlot.Of(Encoding.UTF8.GetBytes(tag))) is { } shard ? [shard.Id] : [];
}
