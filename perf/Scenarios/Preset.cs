namespace ShardStore.Scenarios;

/// <summary>A benchmark whose results are published in perf/README.md.</summary>
/// <param name="Name">On the command line, and in the page's marker.</param>
/// <param name="Options">Those that it stands for.</param>
/// <param name="Columns">Those that the page shows, or none for all.</param>
internal sealed record Preset(string Name, string Options, params IReadOnlyList<string> Columns)
{
    /// <summary>Selects the presets whose figures the README repeats.</summary>
    public const string Readme = "readme";

    private const string TracesVariable = "SHARDSTORE_TRACES";

    public static IReadOnlyList<Preset> All { get; } =
    [
        new("strings", "--peers --stores shardstore,valkey,garnet,etcd,one-port,valkey-single --rounds 3 "
            + "--seconds 2 --warm-up 20", "ops/s", "p99 ms", "CPU µs/op"),
        new("everyday", "--peers --stores shardstore,valkey --only everyday --rounds 3 --seconds 1 --warm-up 40",
            "Throughput ratio", "CPU ratio"),
        new("cold", "--peers --data cold --only get-p1,set-p1 --rounds 3 --seconds 4 --warm-up 20",
            "ops/s", "p99 ms", "CPU µs/op", "Resident MiB", "Files MiB"),
        new("balancing", "--compare --nodes 5 --capacity-cores 0.3 --seed 10 --rounds 3",
            "Seconds over capacity", "Late %", "p99 ms", "Splits", "Moves", "Cores")
        {
            Trace = "servers_azure2017_cpu_64.csv",
        },
        new("balancing-20", "--compare --nodes 5 --shards 20 --capacity-cores 0.3 --seed 10 --rounds 3",
            "Seconds over capacity", "Late %", "p99 ms", "Moves", "Cores")
        {
            Trace = "servers_azure2017_cpu_64.csv",
            IsInReadme = false,
        },
        new("failover", "--failover all --trials 10") { IsInReadme = false },
    ];

    public bool IsInReadme { get; init; } = true;

    /// <summary>The name of a file in the directory of traces.</summary>
    public string? Trace { get; init; }

    /// <exception cref="ArgumentException">The trace is missing.</exception>
    public string[] Words()
    {
        if (Trace is null)
            return Options.Split(' ');
        var path = Path.Combine(Environment.GetEnvironmentVariable(TracesVariable) ?? "", Trace);
        return File.Exists(path) ? [.. Options.Split(' '), "--trace", path] : throw new ArgumentException(
            $"{Name} needs {Trace}; set {TracesVariable} to its directory (see training/README.md)");
    }
}
