global using Xunit;

// All tests share one cluster, and some kill a node of it.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]
