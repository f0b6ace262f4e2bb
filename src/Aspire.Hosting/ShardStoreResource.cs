namespace Aspire.Hosting.ApplicationModel;

/// <summary>A ShardStore node, or the first node of a cluster. Applications connect to its standalone port, on which
/// the whole cluster looks like one Redis server. The cluster port is not offered, because its redirects name addresses
/// that exist only inside the container network.</summary>
public sealed class ShardStoreResource : ContainerResource, IResourceWithConnectionString
{
    internal const string PrimaryEndpointName = "tcp";
    internal const string AdminEndpointName = "admin";

    internal ShardStoreResource(string name, ParameterResource password)
        : base(name)
    {
        PasswordParameter = password;
        PrimaryEndpoint = new EndpointReference(this, PrimaryEndpointName);
        AdminEndpoint = new EndpointReference(this, AdminEndpointName);
    }

    /// <summary>The standalone port.</summary>
    public EndpointReference PrimaryEndpoint { get; }

    /// <summary>The dashboard and the admin API.</summary>
    public EndpointReference AdminEndpoint { get; }

    /// <summary>The password of the default user.</summary>
    public ParameterResource PasswordParameter { get; }

    /// <summary>In the form <c>host:port,password=secret</c>.</summary>
    public ReferenceExpression ConnectionStringExpression => ReferenceExpression.Create(
        $"{PrimaryEndpoint.Property(EndpointProperty.HostAndPort)},password={PasswordParameter}");

    /// <summary>In the form <c>redis://:secret@host:port</c>, for clients in other languages.</summary>
    public ReferenceExpression UriExpression => ReferenceExpression.Create(
        $"redis://:{PasswordParameter:uri}@{PrimaryEndpoint.Property(EndpointProperty.HostAndPort)}");

    /// <summary>All nodes, beginning with this one.</summary>
    internal List<IResourceBuilder<ContainerResource>> Nodes { get; } = [];

    /// <summary>Kept for the nodes that are added later, so that the order of the calls does not matter.</summary>
    internal List<Action<IResourceBuilder<ContainerResource>>> NodeConfigurations { get; } = [];

    IEnumerable<KeyValuePair<string, ReferenceExpression>> IResourceWithConnectionString.GetConnectionProperties() =>
    [
        new("Host", ReferenceExpression.Create($"{PrimaryEndpoint.Property(EndpointProperty.Host)}")),
        new("Port", ReferenceExpression.Create($"{PrimaryEndpoint.Property(EndpointProperty.Port)}")),
        new("Password", ReferenceExpression.Create($"{PasswordParameter}")),
        new("Uri", UriExpression),
    ];
}
