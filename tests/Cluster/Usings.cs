global using Xunit;

// With more tests side by side, nodes starve each other on two cores. Those that measure belong to
// Support.MeasuringCollection.
[assembly: Xunit.v3.Parallelization(MaxThreads = 2)]
[assembly: TestCollectionOrderer(typeof(ShardStore.Cluster.Tests.Support.CollectionOrder))]
