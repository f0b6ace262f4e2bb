// These tests measure time and CPU.
[assembly: Xunit.CollectionBehavior(DisableTestParallelization = true)]
