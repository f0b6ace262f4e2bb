global using Xunit;

// Tests wait for processes most of the time: two classes or collections run side by side. Those that measure belong to
// Support.MeasuringCollection.
[assembly: CollectionBehavior(MaxParallelThreads = 2)]
[assembly: TestCollectionOrderer("ShardStore.Cluster.Tests.Support.CollectionOrder", "ShardStore.Cluster.Tests")]

// These tests run real processes against the real clock. The few that do not are in the category Deterministic.
[assembly: AssemblyTrait("Category", "Timing")]
