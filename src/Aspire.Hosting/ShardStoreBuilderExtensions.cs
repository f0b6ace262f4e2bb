using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Adds ShardStore to an Aspire application.</summary>
public static class ShardStoreBuilderExtensions
{
    private const string Image = "shardstore";
    private const string NodeDirectory = "/data";
    private const int StandalonePort = 6379;
    private const string PeerEndpointName = "peer";
    private const int PeerPort = 7101;
    private const int AdminPort = 8001;

    /// <summary>All of them run on the developer's machine.</summary>
    private const int NodesMax = 9;

    /// <summary>Adds one node, which runs the local image <c>shardstore:latest</c>. <c>WithImage</c> selects another.
    /// </summary>
    /// <param name="builder">The application.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="port">The standalone port on the host, or null for a free one.</param>
    /// <param name="password">The default user's password, or null to generate one.</param>
    public static IResourceBuilder<ShardStoreResource> AddShardStore(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null,
        IResourceBuilder<ParameterResource>? password = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (port is < 1 or > 65535)
            throw new ArgumentOutOfRangeException(nameof(port), $"The port of '{name}' is {port}; use 1 to 65535.");
        // A connection string has no way to escape a comma.
        var secret = password?.Resource ?? ParameterResourceBuilderExtensions.CreateDefaultPasswordParameter(
            builder, $"{name}-password", special: false);
        var store = builder.AddResource(new ShardStoreResource(name, secret))
            .WithImage(Image, "latest")
            .WithEndpoint(port, StandalonePort, name: ShardStoreResource.PrimaryEndpointName);
        AddNode(store.Resource, store);
        builder.Eventing.Subscribe<BeforeStartEvent>((_, _) =>
        {
            ShareImage(store.Resource);
            AddMissingVolumes(store.Resource);
            return Task.CompletedTask;
        });
        return store;
    }

    /// <summary>Runs a cluster. The other nodes are the child resources <c>NAME-2</c>, <c>NAME-3</c> and so on. Each
    /// node of a cluster keeps its data in a volume, also between runs. The volumes of <see cref="WithDataVolume"/>
    /// belong to a cluster of one size, so remove them after a change of <paramref name="count"/>.</summary>
    /// <param name="builder">The store.</param>
    /// <param name="count">The number of nodes, from 1 to 9.</param>
    public static IResourceBuilder<ShardStoreResource> WithNodes(
        this IResourceBuilder<ShardStoreResource> builder, int count)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var store = builder.Resource;
        if (count < store.Nodes.Count || count > NodesMax)
        {
            throw new ArgumentOutOfRangeException(nameof(count),
                $"WithNodes({count}): '{store.Name}' can have from {store.Nodes.Count} to {NodesMax} nodes.");
        }
        while (store.Nodes.Count < count)
        {
            AddNode(store, builder.ApplicationBuilder.AddContainer($"{store.Name}-{store.Nodes.Count + 1}", Image)
                .WithParentRelationship(store));
        }
        return builder;
    }

    /// <summary>Keeps the data between runs, in one volume for each node.</summary>
    /// <param name="builder">The store.</param>
    /// <param name="name">The first node's volume, to which the others add <c>-2</c>, <c>-3</c> and so on. Null derives
    /// the names from those of the application and the resource.</param>
    public static IResourceBuilder<ShardStoreResource> WithDataVolume(
        this IResourceBuilder<ShardStoreResource> builder, string? name = null) => builder.ConfigureNodes(node =>
    {
        // A container cannot have two mounts at one path.
        if (DataMountOf(node) is { } earlier)
            node.Resource.Annotations.Remove(earlier);
        var suffix = node.Resource.Name[builder.Resource.Name.Length..];
        node.WithVolume(name is null ? VolumeNameGenerator.Generate(node, "data") : name + suffix, NodeDirectory);
    });

    /// <summary>Configures the container of every node, for example with <c>WithEnvironment</c> or
    /// <c>WithLifetime</c>. Called on the store itself, such methods affect only the first node.</summary>
    /// <param name="builder">The store.</param>
    /// <param name="configure">Called once for each node, including those that <see cref="WithNodes"/> adds later.
    /// </param>
    public static IResourceBuilder<ShardStoreResource> ConfigureNodes(
        this IResourceBuilder<ShardStoreResource> builder, Action<IResourceBuilder<ContainerResource>> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        builder.Resource.NodeConfigurations.Add(configure);
        builder.Resource.Nodes.ForEach(configure);
        return builder;
    }

    private static void AddNode(ShardStoreResource store, IResourceBuilder<ContainerResource> node)
    {
        store.Nodes.Add(node);
        var id = $"n{store.Nodes.Count}";
        node.WithArgs("redis-server")
            .WithEnvironment("SHARDSTORE_ID", id)
            .WithEnvironment("SHARDSTORE_REQUIREPASS", store.PasswordParameter)
            .WithEnvironment(context => SetAddresses(store, node, context.EnvironmentVariables))
            .WithHttpEndpoint(targetPort: AdminPort, name: ShardStoreResource.AdminEndpointName)
            .WithUrlForEndpoint(ShardStoreResource.AdminEndpointName, url => url.DisplayText = "Dashboard")
            .WithHttpHealthCheck("/readyz", endpointName: ShardStoreResource.AdminEndpointName)
            .WithOtlpExporter();
        // A publisher makes only declared endpoints reachable, and chooses their host names.
        if (node.ApplicationBuilder.ExecutionContext.IsPublishMode)
            node.WithEndpoint(PeerPort, PeerPort, name: PeerEndpointName);
        store.NodeConfigurations.ForEach(configure => configure(node));
    }

    /// <summary>A container gets a new host name in each run, but the resource's name stays its alias in the network.
    /// </summary>
    private static void SetAddresses(
        ShardStoreResource store, IResourceBuilder<ContainerResource> node, Dictionary<string, object> variables)
    {
        if (!node.ApplicationBuilder.ExecutionContext.IsPublishMode)
        {
            variables["SHARDSTORE_ANNOUNCE_HOST"] = variables["SHARDSTORE_PEER_ANNOUNCE_HOST"] = node.Resource.Name;
            variables["SHARDSTORE_JOIN"] =
                string.Join(',', store.Nodes.Select(each => $"{each.Resource.Name}:{PeerPort}"));
            return;
        }
        var join = new ReferenceExpressionBuilder();
        foreach (var each in store.Nodes)
        {
            join.AppendLiteral(join.IsEmpty ? "" : ",");
            join.Append($"{HostOf(each)}");
            join.AppendLiteral($":{PeerPort}");
        }
        variables["SHARDSTORE_ANNOUNCE_HOST"] = variables["SHARDSTORE_PEER_ANNOUNCE_HOST"] = HostOf(node);
        variables["SHARDSTORE_JOIN"] = join.Build();

        static EndpointReferenceExpression HostOf(IResourceBuilder<ContainerResource> node) =>
            node.GetEndpoint(PeerEndpointName).Property(EndpointProperty.Host);
    }

    /// <summary>Aspire restarts a node by replacing its container, and a cluster rejects a member that returns with an
    /// empty disk. The node cannot rejoin as a new one, because it would have to send the password without TLS.
    /// </summary>
    private static void AddMissingVolumes(ShardStoreResource store)
    {
        foreach (var node in store.Nodes.Where(node => store.Nodes.Count > 1 && DataMountOf(node) is null))
            node.WithVolume(VolumeNameGenerator.Generate(node, $"data-of-{store.Nodes.Count}"), NodeDirectory);
    }

    private static ContainerMountAnnotation? DataMountOf(IResourceBuilder<ContainerResource> node) =>
        node.Resource.Annotations.OfType<ContainerMountAnnotation>()
            .FirstOrDefault(mount => mount.Target == NodeDirectory);

    /// <summary>The nodes of a cluster run one release, whether the image was selected before or after they were added.
    /// </summary>
    private static void ShareImage(ShardStoreResource store)
    {
        var image = store.Annotations.OfType<ContainerImageAnnotation>().Last();
        foreach (var node in store.Nodes.Skip(1))
            node.WithAnnotation(image, ResourceAnnotationMutationBehavior.Replace);
    }
}
