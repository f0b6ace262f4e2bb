using ShardStore.Scenarios;
using ShardStore.Scenarios.Running;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Perf.Tests;

public sealed class CatalogTests
{
    [Theory]
    [InlineData("--nemesis all --seconds 60 --record", "nemesis", 1, 1)]
    [InlineData("--failover kill --trials 40 --election-ms 500 --busy 2 --nodes 3", "failover", 1, 1)]
    [InlineData("--failover all", "failover", 3, 1)]
    [InlineData("--move-speed 1000 --rounds 3", "moves", 1, 1)]
    [InlineData("--soak 30", "soak", 1, 1)]
    [InlineData("--foresight --runs 4 --seed 0", "foresight", 1, 4)]
    [InlineData("--compare --nodes 3 --rounds 2 --idle-cores 0.03 --request-ms 2.5", "compare", 4, 2)]
    [InlineData("--peaks sale,calm --runs 5", "peaks", 6, 5)]
    [InlineData("balancing", "peaks", 3, 3)]
    [InlineData("--scarce all", "scarce", 8, 1)]
    [InlineData("--storage healthy-disks --seconds 3600", "healthy-disks", 1, 1)]
    [InlineData("--large-writes", "large-writes", 1, 1)]
    [InlineData("--ramp 5", "ramp", 1, 5)]
    [InlineData("--shard-count repair", "repair", 2, 1)]
    [InlineData("--tenants light,maximum", "tenants", 2, 1)]
    [InlineData("--unequal entry", "unequal-entry", 1, 1)]
    [InlineData("--peers --stores shardstore,redis --only get-p1,everyday --data disk --warm-up 5", "load", 1, 1)]
    [InlineData("--peers --cores --only get-p16,set-p16", "load", 1, 1)]
    [InlineData("strings", "load", 1, 1)]
    public void Options_select_a_benchmark(string words, string name, int scenarios, int runs)
    {
        var benchmark = Assert.Single(Select(words.Split(' ')));
        Assert.Equal((name, scenarios, runs), (benchmark.Name, benchmark.Scenarios.Count, benchmark.Runs));
    }

    [Theory]
    [InlineData("--compare --capacity-cores many", "--capacity-cores many: must be a number from 0.1 to 4")]
    [InlineData("--compare --rounds 0", "--rounds 0: must be a whole number from 1 to 1000")]
    [InlineData("--compare --trace /nowhere.csv", "--trace /nowhere.csv: must be a file that exists")]
    [InlineData("--tenants light,heavy", "--tenants light,heavy: must be one or more of light, weights, isolation,")]
    [InlineData("--peers --data huge", "--data huge: must be one or more of small, 1m, 10m, 4k, zipf, disk, cold")]
    [InlineData("--peers --cores --data 1m,4k", "--cores measures one data set; give --data only one")]
    [InlineData("--peers --cores --stores redis", "--cores measures ShardStore alone; leave --stores out")]
    [InlineData("--peers --seconds", "'--seconds'")]
    [InlineData("--speed", "'--speed'")]
    [InlineData("--rounds 3", "no benchmark is selected")]
    public void A_wrong_option_is_named(string words, string expected) =>
        Assert.Contains(expected, Assert.Throws<ArgumentException>(() => Select(words.Split(' '))).Message);

    [Fact]
    public void The_page_has_a_table_for_each_published_benchmark_and_only_that_is_replaced()
    {
        var page = File.ReadAllText(Path.Combine(DocPages.Root, "perf", "README.md"));
        foreach (var preset in Preset.All)
        {
            var results = new Results();
            foreach (var value in (double[])[12_345, 2, 3.456])
                results.Add("row", preset.Columns.Count > 0 ? preset.Columns[0] : "any", value);
            var replaced = ResultsPage.Replace(page, preset, results);
            Assert.Contains("| row | 3.46 (2–12,300) |", replaced);
            Assert.Equal(page.Split("<!--").Length, replaced.Split("<!--").Length);
            Assert.Equal(replaced, ResultsPage.Replace(replaced, preset, results));
        }
    }

    private static Benchmark[] Select(string[] words) =>
        [.. Catalog.Select(Options.Command.Parse(words)).Select(each => each.Benchmark)];
}
