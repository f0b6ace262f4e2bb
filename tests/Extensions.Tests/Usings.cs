global using Xunit;

// All tests share one cluster, and some kill a node of it.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
