using ShardStore.Scenarios;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Perf.Tests;

/// <summary>How the program of faults, soaks and replays is called.</summary>
public sealed class SessionArgumentsTests
{
    [Fact]
    public void A_comparison_takes_its_own_options_and_has_usual_ones()
    {
        var usual = Parse("--compare", "--nodes", "5").ToCompare();
        Assert.Equal((5, 16, 5), (usual.Nodes, usual.ShardsWanted, usual.Rounds));
        Assert.Equal((60, 0.25), (usual.Seconds, usual.CapacityCores));
        var given = Parse(
            "--compare", "--nodes", "3", "--shards", "8", "--rounds", "2", "--seconds", "90", "--capacity-cores", "0.4",
            "--seed", "7", "--record", "--idle-cores", "0.1", "--request-ms", "2.5");
        var asked = given.ToCompare();
        Assert.Equal((3, 8, 2), (asked.Nodes, asked.ShardsWanted, asked.Rounds));
        Assert.Equal((90, 0.4), (asked.Seconds, asked.CapacityCores));
        Assert.Equal((7, true), (asked.Seed, given.Record));
        Assert.Equal((0.1, 0.0025), (asked.KnownCost!.Idle, asked.KnownCost.PerOp));
        Assert.Null(usual.KnownCost);
        Assert.Equal(16, Parse("--compare", "--nodes", "3").ToCompare().ShardsWanted);
    }

    [Theory]
    [InlineData("--capacity-cores", "0.01")]
    [InlineData("--capacity-cores", "many")]
    [InlineData("--rounds", "0")]
    [InlineData("--shards", "5")]
    [InlineData("--nodes", "6")]
    [InlineData("--trace", "/nowhere.csv")]
    [InlineData("--ramp", "0")]
    [InlineData("--scarce", "luck")]
    [InlineData("--tenants", "light,heavy")]
    [InlineData("--speed", "3")]
    public void What_is_not_allowed_is_refused_with_its_name_and_value(string name, string value)
    {
        Assert.False(SessionArguments.TryParse(["--compare", name, value], out _, out var problem));
        Assert.StartsWith($"{name} {value}: ", problem, StringComparison.Ordinal);
        Assert.Contains("--capacity-cores 0.1..4", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void What_the_pages_show_is_taken()
    {
        var trace = Path.GetTempFileName();
        var runs = DocPages.RunsOf("perf/Scenarios")
            .Select(words => words.Select(word => word.EndsWith(".csv", StringComparison.Ordinal) ? trace : word));
        Assert.All(runs, words => Parse([.. words]));
        Assert.True(runs.Count() > 5);
        File.Delete(trace);
    }

    [Fact]
    public void Moves_are_measured_with_a_size()
    {
        var asked = Parse("--move-speed", "1000", "--rounds", "3");
        Assert.Equal((1000, 3), (asked.MoveMegabytes, asked.Rounds));
        Assert.False(SessionArguments.TryParse(["--move-speed", "0"], out _, out var problem));
        Assert.StartsWith("--move-speed 0: ", problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--ramp", "5")]
    [InlineData("--scarce", "all")]
    [InlineData("--tenants", "light,maximum")]
    public void What_keeps_no_record_refuses_to(string name, string value)
    {
        Assert.False(SessionArguments.TryParse([name, value, "--record"], out _, out var problem));
        Assert.StartsWith("--record: ", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Nothing_to_do_is_refused()
    {
        Assert.False(SessionArguments.TryParse(["--rounds", "3"], out _, out var problem));
        Assert.Contains("--compare is given", problem, StringComparison.Ordinal);
    }

    private static SessionArguments Parse(params string[] words)
    {
        Assert.True(SessionArguments.TryParse(words, out var parsed, out var problem), problem);
        return parsed;
    }
}
