using System.Text.Json.Serialization;

namespace ShardStore.Balancer;

public enum ScalingMode : byte
{
    [JsonStringEnumMemberName("off")]
    Off = 1,

    /// <summary>The schedule is shown, but no node is added or removed.</summary>
    [JsonStringEnumMemberName("recommend")]
    Recommend = 2,

    [JsonStringEnumMemberName("automatic")]
    Automatic = 3,
}

/// <summary>The part of the policy that governs the number of nodes. It cannot name the provider, because whoever may
/// edit the policy must not be able to run commands.</summary>
public sealed record ScalingRules
{
    public const int NodesMax = 1000;

    public static readonly ScalingRules Default = new();

    public ScalingMode Mode { get; init; } = ScalingMode.Recommend;

    public int MinNodes { get; init; } = 1;

    /// <summary>0 means no limit, which the automatic mode does not allow.</summary>
    public int MaxNodes { get; init; }

    /// <summary>This many nodes may fail without causing an overload.</summary>
    public int SpareNodes { get; init; }

    /// <summary>The time from a request until the node joins, as long as none has been measured.</summary>
    public double StartupSeconds { get; init; } = 300;

    /// <summary>Nodes are requested this much earlier than necessary, which covers a failover or a slow
    /// start.</summary>
    public double MarginSeconds { get; init; } = 60;

    /// <summary>The longest time for one call of the provider.</summary>
    public double ProviderTimeoutSeconds { get; init; } = 180;

    /// <summary>The longest wait for a node to join, or for any progress in filling or draining one.</summary>
    public double ProgressTimeoutSeconds { get; init; } = 1200;

    [JsonIgnore]
    public int Ceiling => MaxNodes > 0 ? MaxNodes : NodesMax;

    internal void Check()
    {
        if (!Enum.IsDefined(Mode))
            throw new PolicyException("$.scaling.mode", $"{Mode} is not allowed; use off, recommend or automatic");
        if (Mode == ScalingMode.Automatic && MaxNodes == 0)
            throw new PolicyException("$.scaling.maxNodes", $"must be from 1 to {NodesMax} in the automatic mode");
        if (Ceiling < MinNodes)
            throw new PolicyException("$.scaling.maxNodes", $"{MaxNodes} is below minNodes {MinNodes}");
    }
}
