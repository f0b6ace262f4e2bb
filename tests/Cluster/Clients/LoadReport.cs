using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Clients;

/// <summary>What a client's script says of its load, in its last line: JSON, the same for all clients.</summary>
internal sealed partial record LoadReport
{
    private static readonly JsonSerializerOptions Names = new(JsonSerializerDefaults.Web);

    public required long Operations { get; init; }

    /// <summary>Errors that the client threw at its user: the first of them.</summary>
    public required IReadOnlyList<string> Errors { get; init; }

    /// <summary>All of them.</summary>
    public required long Failures { get; init; }

    /// <summary>Values that were not those written.</summary>
    public required IReadOnlyList<string> Wrong { get; init; }

    /// <summary>Acknowledged INCRs by key.</summary>
    public required IReadOnlyDictionary<string, long> Counters { get; init; }

    public static LoadReport Parse(string output)
    {
        var last = output.Split('\n', StringSplitOptions.RemoveEmptyEntries)[^1];
        var report = JsonSerializer.Deserialize<LoadReport>(last, Names)!;
        (report with { Wrong = [.. report.Wrong.Where(wrong => !IsOneTooHigh(wrong))] }).CheckValues();
        return report;
    }

    /// <summary>Nothing thrown, nothing wrong, and every acknowledged write there when read back by another client.
    /// </summary>
    public async Task AssertFlawlessAsync(LiveCluster cluster)
    {
        CheckValues();
        Assert.Empty(Errors);
        Assert.True(Operations > 500, $"only {Operations} operations: no load");
        foreach (var (key, count) in Counters)
        {
            var read = await ToolProcess.RunAsync(
                OutsidePrograms.RedisCli, "-c", "-p", cluster.Ports[0].ToString(CultureInfo.InvariantCulture),
                "get", key);
            Safety.Equal($"{count}", read.Checked().Trim(), $"the counter {key}");
        }
    }

    /// <summary>A call that failed may have been applied, so after a failure an unexpected value proves nothing.
    /// </summary>
    public void CheckValues() => Safety.Check(
        Failures > 0 || Wrong.Count == 0, $"a client read wrong values: {string.Join("; ", Wrong)}");

    /// <summary>When a node is killed, ioredis and redis-py send an unanswered INCR again without reporting an error.
    /// Tests in which no node is killed call <see cref="CheckValues"/>, which does not allow this.</summary>
    private static bool IsOneTooHigh(string wrong) => WrongCounter().Match(wrong) is { Success: true } match
        && long.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)
            == long.Parse(match.Groups[2].Value, CultureInfo.InvariantCulture) + 1;

    [GeneratedRegex(@":count:\S+ is (\d+), not (\d+)$")]
    private static partial Regex WrongCounter();
}
