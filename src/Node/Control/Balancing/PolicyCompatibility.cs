using System.Text.Json.Nodes;
using ShardStore.Balancer;
using ShardStore.Engine;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Keeps policy fields of newer releases away from older nodes, which cannot read a stored policy
/// that has a field they do not know.</summary>
public static class PolicyCompatibility
{
    /// <summary>The document to store in a cluster of that <see cref="CommandLevel"/>. A new field with its default
    /// value is dropped, so that what `ctl policy get` prints can be set again during an upgrade.</summary>
    /// <exception cref="PolicyException">The document needs a field that some node cannot read.</exception>
    public static string For(int level, string json)
    {
        if (!Features.LoadDetails.IsEnabledAt(level))
            json = WithoutDataGrowth(json);
        json = Features.Distance.IsEnabledAt(level) ? json : WithoutTopology(json);
        if (Features.Tenants.IsEnabledAt(level))
            return json;
        json = WithoutTenants(json);
        if (Features.Autoscaling.IsEnabledAt(level))
            return json;
        var (policy, usual) = (PolicyDocument.Parse(json), BalancingPolicy.Default.Limits);
        var document = PolicyDocument.ReadObject(json);
        if (policy.Scaling != ScalingRules.Default)
            throw new PolicyException("$.scaling", CommandLevel.Requirement(Features.Autoscaling.Level));
        json = document.Remove("scaling") ? document.ToJsonString() : json;
        if (level >= CommandLevel.Release12)
            return json;
        var limits = document["limits"] as JsonObject;
        bool[] dropped =
        [
            Drop(limits, "repairAfterSeconds", policy.Limits.RepairAfterSeconds == usual.RepairAfterSeconds),
            Drop(limits, "shardBytesMax", policy.Limits.ShardBytesMax == usual.ShardBytesMax),
            Drop(document, "splits", policy.Splits is null),
            Drop(document, "agent", policy.Agent == AgentRules.Default),
        ];
        return dropped.Contains(true) ? document.ToJsonString() : json;
    }

    private static string WithoutDataGrowth(string json)
    {
        const string name = "dataGrowthPercentPerDay";
        var (document, isChanged) = (PolicyDocument.ReadObject(json), false);
        foreach (var profile in (document["profiles"] as JsonArray ?? []).OfType<JsonObject>())
        {
            if (profile[name] is { } growth)
                throw new PolicyException(growth.GetPath(), CommandLevel.Requirement(Features.LoadDetails.Level));
            isChanged |= profile.Remove(name);
        }
        return isChanged ? document.ToJsonString() : json;
    }

    private static string WithoutTopology(string json)
    {
        var document = PolicyDocument.ReadObject(json);
        if (!document.Remove("topology"))
            return json;
        return PolicyDocument.Parse(json).Topology == TopologyRules.Default
            ? document.ToJsonString()
            : throw new PolicyException("$.topology", CommandLevel.Requirement(Features.Distance.Level));
    }

    private static string WithoutTenants(string json)
    {
        var document = PolicyDocument.ReadObject(json);
        if (document["tenants"] is JsonArray { Count: > 0 })
            throw new PolicyException("$.tenants", CommandLevel.Requirement(Features.Tenants.Level));
        var isChanged = document.Remove("tenants");
        foreach (var profile in (document["profiles"] as JsonArray ?? []).OfType<JsonObject>())
            isChanged |= profile.Remove("tenant");
        return isChanged ? document.ToJsonString() : json;
    }

    private static bool Drop(JsonObject? parent, string name, bool isDefault) => isDefault
        ? parent?.Remove(name) == true
        : throw new PolicyException(
            $"{parent!.GetPath()}.{name}", "can be set only when every node runs release 1.2.0 or later");
}
