namespace ShardStore.Scenarios;

/// <summary>A benchmark whose results are published in perf/README.md.</summary>
/// <param name="Name">On the command line, and in the page's marker.</param>
/// <param name="Options">Those that it stands for.</param>
/// <param name="Columns">Those that the page shows, or none for all.</param>
internal sealed record Preset(string Name, string Options, params IReadOnlyList<string> Columns)
{
    /// <summary>Selects the presets whose figures the README repeats.</summary>
    public const string Readme = "readme";

    public static IReadOnlyList<Preset> All { get; } =
    [
        new("strings", "--peers --stores shardstore,valkey,garnet,etcd,one-port,valkey-single --rounds 3 "
            + "--seconds 10 --warm-up 20", "ops/s", "p99 ms", "CPU µs/op"),
        new("everyday", "--peers --stores shardstore,valkey --only everyday --rounds 3 --seconds 3 --warm-up 40",
            "Throughput ratio", "CPU ratio"),
        new("cold", "--peers --data cold --only get-p1,set-p1 --rounds 3 --seconds 10 --warm-up 20",
            "ops/s", "p99 ms", "CPU µs/op", "Resident MiB", "Files MiB"),
        new("balancing", "--peaks sale --runs 3"),
        new("failover", "--failover all --trials 10") { IsInReadme = false },
    ];

    public bool IsInReadme { get; init; } = true;
}
