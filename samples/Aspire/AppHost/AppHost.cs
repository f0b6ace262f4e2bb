var builder = DistributedApplication.CreateBuilder(args);

// Add .WithNodes(3) for a cluster.
var store = builder.AddShardStore("store").WithDataVolume();

builder.AddDotnetProject("web", "../Web/Web.csproj")
    .WithHttpEndpoint()
    .WithHttpHealthCheck("/")
    .WithReference(store)
    .WaitFor(store);

builder.Build().Run();
