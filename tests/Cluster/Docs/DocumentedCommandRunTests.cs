using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Docs;

/// <summary>What the pages tell people to type at a cluster does what it should, in a shell and in the order of the
/// pages.</summary>
[Trait("Category", Categories.Processes)]
public sealed class DocumentedCommandRunTests : IAsyncLifetime
{
    /// <summary>Its commands need two clusters, which <see cref="Recovery.StandbyClusterTests"/> has.</summary>
    private const string StandbyPage = "standby.md";

    /// <summary>What only a cluster with a past has, and a model that is on trial already: a word of the answer.
    /// </summary>
    private static readonly Dictionary<string, string> Refusals = new()
    {
        ["ctl why m17"] = "17",
        ["ctl approve 5"] = "5",
        ["ctl veto 6 --minutes 120"] = "6",
        ["ctl model load demand-lstm.onnx"] = "already",
    };

    /// <summary>Where the test has another place than the reader, or less time.</summary>
    private static readonly (string Shown, string Run)[] Replaced =
    [
        ("./shardstore", "shardstore"),
        ("/backup/", "backup/"),
        ("--out load.csv", "--out load.csv --force"),
        ("replicas 5 --watch", "replicas 3 --watch"),
        ("--seeds 10", "--seeds 1"),
        ("--scenario all", "--scenario day"),
        ("--data traces/", "--data traces/ --stride 20"),
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;
    private LiveCluster _cluster = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await LiveCluster.StartAsync();
        Directory.CreateDirectory(Path.Combine(_folder, "backup"));
        Directory.CreateDirectory(Path.Combine(_folder, "traces"));
        Directory.CreateDirectory(Path.Combine(_folder, "model"));
        await File.WriteAllTextAsync(Path.Combine(_folder, "load.csv"), Trace(new ClusterShape().Shards));
        await File.WriteAllTextAsync(Path.Combine(_folder, "traces", "web.csv"), Trace(shards: 2));
        foreach (var model in Directory.EnumerateFiles(Path.Combine(DocPages.Root, "models"), "demand-lstm.onnx*"))
        {
            File.Copy(model, Path.Combine(_folder, Path.GetFileName(model)));
            File.Copy(model, Path.Combine(_folder, "model", Path.GetFileName(model)));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [LongFact]
    public async Task Each_command_for_a_cluster_runs_as_it_is_shown()
    {
        var lines = DocPages.Paths
            .Where(page => Path.GetFileName(page)
                is not (TenantPageTests.Page or Changes.ChangePageTests.Page or StandbyPage))
            .SelectMany(page => DocPages.Lines(File.ReadAllText(page))).Distinct().ToArray();
        Assert.True(lines.Length > 30, $"{lines.Length} are found");
        // An example's address belongs to somebody else, so no command may be sent there.
        Assert.DoesNotContain(lines, line => line.Contains("--admin ", StringComparison.Ordinal));
        await Waiting.UntilAsync(
            async () => (await RunAsync("shardstore ctl recommendations")).ExitCode == 0, LiveCluster.ReadyTimeout,
            () => "the controller does not decide");
        await RunAsync("shardstore ctl series import load.csv");
        for (var version = 0; version < 3; version++)
            await RunAsync("shardstore ctl policy get > p.json && shardstore ctl policy set p.json");
        var problems = new List<string>();
        foreach (var line in lines)
        {
            var result = await RunAsync(line);
            var refusal = Refusals.FirstOrDefault(refusal => line.EndsWith(refusal.Key, StringComparison.Ordinal));
            if (refusal.Key is null ? result.ExitCode != 0 : !IsRefused(result, refusal.Value))
                problems.Add($"{line}: ended with code {result.ExitCode}: {result.Output}{result.Errors}");
        }
        Assert.True(problems.Count == 0, string.Join('\n', problems));
    }

    private static bool IsRefused(ToolResult result, string word) =>
        result.ExitCode == 1 && result.Errors.StartsWith("shardstore: ", StringComparison.Ordinal)
        && result.Errors.Contains(word, StringComparison.Ordinal);

    private Task<ToolResult> RunAsync(string line) => new DocShell(
        _folder, [$"SHARDSTORE_ADMIN=http://127.0.0.1:{_cluster.AdminPorts[0]}"], Replaced).RunAsync(line);

    /// <summary>Four days, a value every five minutes.</summary>
    private static string Trace(int shards)
    {
        const int step = 300;
        const int day = 86_400 / step;
        var end = DateTimeOffset.UtcNow.ToUnixTimeSeconds() / step * step;
        var rows = Enumerable.Range(1, 4 * day).Reverse().Select(back => $"{end - (back * step)},"
            + string.Join(',', Enumerable.Range(1, shards).Select(shard =>
                (100 * shard) + (int)(50 * Math.Sin(2 * Math.PI * back / day)) + (back * 7919 % 10))));
        var names = string.Join(',', Enumerable.Range(1, shards).Select(shard => $"s{shard}"));
        return $"timestamp,{names}\n{string.Join('\n', rows)}\n";
    }
}
