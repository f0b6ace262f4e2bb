namespace ShardStore.Load;

/// <summary>One way to load a store.</summary>
internal sealed record Workload(string Name, double Reads, int Pipeline, int Connections, string Words)
{
    public static readonly Workload[] All =
    [
        new("get-p1", 1, 1, 64, "GET, pipeline 1, 64 connections"),
        new("set-p1", 0, 1, 64, "SET, pipeline 1, 64 connections"),
        new("get-p16", 1, 16, 64, "GET, pipeline 16, 64 connections"),
        new("set-p16", 0, 16, 64, "SET, pipeline 16, 64 connections"),
        new("one", 0.5, 1, 1, "half GET, half SET, one connection"),
    ];

    /// <summary>What warms a store up.</summary>
    public static readonly Workload Mixed =
        new("mixed", 0.5, 16, 64, "half GET, half SET, pipeline 16, 64 connections");
}
