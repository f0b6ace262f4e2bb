using System.Text.Json.Nodes;
using ShardStore.Balancer;
using ShardStore.Engine;

namespace ShardStore.Node.Balancing;

/// <summary>Keeps policy fields that came with release 1.2.0 away from older nodes, which cannot read a stored policy
/// that has a field they do not know.</summary>
public static class PolicyCompatibility
{
    private const string RepairAfter = "repairAfterSeconds";

    /// <summary>The document to store in a cluster of that <see cref="CommandLevel"/>. A new field with its default
    /// value is dropped, so that what `ctl policy get` prints can be set again during an upgrade.</summary>
    /// <exception cref="PolicyException">The document needs a field that some node cannot read.</exception>
    public static string For(int level, string json)
    {
        if (level >= CommandLevel.Release12)
            return json;
        var seconds = PolicyDocument.Parse(json).Limits.RepairAfterSeconds;
        if (seconds != BalancingPolicy.Default.Limits.RepairAfterSeconds)
        {
            throw new PolicyException(
                $"$.limits.{RepairAfter}", "can be set only when every node runs release 1.2.0 or later");
        }
        var document = PolicyDocument.ReadObject(json);
        return document["limits"] is JsonObject limits && limits.Remove(RepairAfter) ? document.ToJsonString() : json;
    }
}
