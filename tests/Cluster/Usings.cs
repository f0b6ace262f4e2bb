global using Xunit;

// With more tests side by side, nodes starve each other on two cores. Those that measure belong to
// Support.MeasuringCollection.
[assembly: CollectionBehavior(MaxParallelThreads = 2)]
[assembly: TestCollectionOrderer("ShardStore.Cluster.Tests.Support.CollectionOrder", "ShardStore.Cluster.Tests")]
