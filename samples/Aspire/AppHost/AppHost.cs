var builder = DistributedApplication.CreateBuilder(args);

// Add .WithNodes(3) for a cluster.
var store = builder.AddShardStore("store").WithDataVolume();

builder.AddProject<Projects.Web>("web")
    .WithHttpEndpoint()
    .WithHttpHealthCheck("/")
    .WithReference(store)
    .WaitFor(store);

builder.Build().Run();
