using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace ShardStore.Containers.Tests;

/// <summary>What the package adds to an application's model. Nothing is started.</summary>
public sealed class AspireModelTests
{
    private readonly IDistributedApplicationBuilder _builder = DistributedApplication.CreateBuilder(
        new DistributedApplicationOptions { AssemblyName = "AppHost", DisableDashboard = true });

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public void A_wrong_number_of_nodes_is_named(int count) => Assert.StartsWith(
        $"WithNodes({count}): 'store' can have from 1 to 9 nodes.",
        Assert.Throws<ArgumentOutOfRangeException>(() => _builder.AddShardStore("store").WithNodes(count)).Message);

    [Fact]
    public void A_wrong_port_is_named() => Assert.StartsWith(
        "The port of 'store' is 70000",
        Assert.Throws<ArgumentOutOfRangeException>(() => _builder.AddShardStore("store", port: 70_000)).Message);

    [Fact]
    public void Each_node_gets_its_own_volume_whatever_the_order_of_the_calls()
    {
        _builder.AddShardStore("a").WithDataVolume("before").WithNodes(2);
        _builder.AddShardStore("b").WithNodes(2).WithDataVolume("after");
        Assert.Equal(
            ["before", "before-2", "after", "after-2"],
            _builder.Resources.SelectMany(node => node.Annotations.OfType<ContainerMountAnnotation>())
                .Select(mount => mount.Source));
    }

    [Fact]
    public async Task The_nodes_of_a_cluster_get_volumes_so_that_they_survive_a_restart()
    {
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions
        {
            AssemblyName = "AppHost",
            DisableDashboard = true,
            Args = ["--operation", "publish"],
        });
        builder.AddShardStore("single");
        builder.AddShardStore("store").WithNodes(3).WithVolume("own", "/data");
        await using var app = builder.Build();

        await builder.Eventing.PublishAsync(new BeforeStartEvent(app.Services, new(builder.Resources)));

        var mounts = builder.Resources.SelectMany(node => node.Annotations.OfType<ContainerMountAnnotation>());
        Assert.Matches(
            @"^own \S+-store-2-data-of-3 \S+-store-3-data-of-3$", string.Join(' ', mounts.Select(each => each.Source)));
    }

    [Fact]
    public async Task All_nodes_bootstrap_one_cluster_under_the_names_of_their_resources()
    {
        _builder.AddShardStore("store").WithNodes(2);
        var second = _builder.Resources.Single(resource => resource.Name == "store-2");
        var context = new EnvironmentCallbackContext(new(DistributedApplicationOperation.Publish), second);
        foreach (var annotation in second.Annotations.OfType<EnvironmentCallbackAnnotation>())
            await annotation.Callback(context);
        string[] names = ["SHARDSTORE_ID", "SHARDSTORE_PEER_ANNOUNCE_HOST", "SHARDSTORE_JOIN"];
        Assert.Equal(
            ["n2", "store-2", "store:7101,store-2:7101"], names.Select(name => context.EnvironmentVariables[name]));
    }

    [Fact]
    public async Task Published_nodes_join_under_the_hosts_of_declared_endpoints()
    {
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions
        {
            AssemblyName = "AppHost",
            DisableDashboard = true,
            Args = ["--operation", "publish"],
        });
        var store = builder.AddShardStore("store").WithNodes(2).Resource;
        var context = new EnvironmentCallbackContext(builder.ExecutionContext, store);
        foreach (var annotation in store.Annotations.OfType<EnvironmentCallbackAnnotation>())
            await annotation.Callback(context);
        string[] names = ["SHARDSTORE_PEER_ANNOUNCE_HOST", "SHARDSTORE_JOIN"];
        Assert.Equal(
            ["{store.bindings.peer.host}", "{store.bindings.peer.host}:7101,{store-2.bindings.peer.host}:7101"],
            names.Select(name => ((IManifestExpressionProvider)context.EnvironmentVariables[name]).ValueExpression));
    }

    [Fact]
    public async Task Each_store_gets_a_password_that_fits_into_a_connection_string()
    {
        var first = await _builder.AddShardStore("a").Resource.PasswordParameter.GetValueAsync(default);
        var second = await _builder.AddShardStore("b").Resource.PasswordParameter.GetValueAsync(default);
        Assert.Matches("^[A-Za-z0-9]{20,}$", first);
        Assert.NotEqual(first, second);
    }
}
