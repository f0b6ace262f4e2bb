namespace ShardStore.Node;

/// <summary>How nodes are started and stopped. At most one of the three providers is set.</summary>
public sealed record ScalingOptions
{
    public string? StatefulSet { get; init; }

    public string? Command { get; init; }

    /// <summary>Its path may be a secret.</summary>
    public Uri? Url { get; init; }

    public string? TokenFile { get; init; }

    /// <summary>The Kubernetes node whose label gives this node's zone.</summary>
    public string? ZoneOfNode { get; init; }

    /// <summary>Null unless another setting needs it.</summary>
    public KubernetesOptions? Kubernetes { get; init; }

    /// <summary>If this node was removed from its cluster, it deletes its data and joins again.</summary>
    public bool Rejoins { get; init; }

    /// <summary>The admin address through which this node joins again if it has lost its data.</summary>
    public HostPort? RejoinVia { get; init; }

    public string? ProviderKind =>
        StatefulSet is not null ? "kubernetes" : Command is not null ? "command" : Url is not null ? "webhook" : null;
}

/// <summary>The directory holds the service account's files token, ca.crt and namespace.</summary>
public sealed record KubernetesOptions(Uri Server, string AccountDirectory);
