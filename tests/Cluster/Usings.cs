global using Xunit;

// The tests wait for their nodes most of the time, so more of them run side by side than there are cores. Those that
// measure belong to Support.MeasuringCollection.
[assembly: CollectionBehavior(MaxParallelThreads = 3)]
[assembly: TestCollectionOrderer("ShardStore.Cluster.Tests.Support.CollectionOrder", "ShardStore.Cluster.Tests")]
