using System.Text.Json.Serialization;

namespace ShardStore.Balancer;

/// <summary>Who decides that a shard is split or merged.</summary>
public enum SplitMode : byte
{
    /// <summary>The balancer proposes no splits or merges.</summary>
    [JsonStringEnumMemberName("off")]
    Off = 1,
    /// <summary>The balancer proposes splits and merges, and an operator starts them.</summary>
    [JsonStringEnumMemberName("approve")]
    Approve = 2,
    /// <summary>A proposed split or merge starts when it is due.</summary>
    [JsonStringEnumMemberName("automatic")]
    Automatic = 3,
}
