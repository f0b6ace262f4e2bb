using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Tests;

/// <summary>`ctl forecast`, and what moves are expected to cost.</summary>
public sealed class CtlForecastTests : IAsyncLifetime
{
    private FakeAdmin _admin = null!;

    public async ValueTask InitializeAsync() => _admin = await FakeAdmin.StartAsync();

    public async ValueTask DisposeAsync() => await _admin.DisposeAsync();

    [Fact]
    public async Task A_forecast_shows_its_band_and_how_good_the_models_were()
    {
        _admin.Answer("GET /api/v1/forecasts/7", """
            {"shard":7,"metric":"opsPerSecond","stepSeconds":300,"startUnixMs":1800000000000,"levels":[0.1,0.5,0.9],
             "values":[[10,20,40],[15,30,60]],"method":"lstm","state":"ok","historySteps":400,
             "scores":[{"method":"lstm","loss":1.5,"windows":20,"beatsBaseline":true}],
             "members":[{"method":"lstm","short":0.4,"middle":0.7,"long":1},
                        {"method":"ses","short":0.6,"middle":0.3,"long":0}],
             "coverage":[{"level":0.5,"share":0.52,"compared":210},{"level":0.9,"share":0.91,"compared":210}],
             "parts":[{"kind":"event","name":"sale","cameTrue":1,"multipliers":[1,2.5]}],
             "past":[{"startUnixMs":1799999400000,"low":5,"median":25,"high":45,"came":50},
                     {"startUnixMs":1799999700000,"low":6,"median":26,"high":46}]}
            """);
        var run = await CtlAsync("forecast", "7");
        var lines = run.Output.Split('\n').Select(line => line.TrimEnd()).ToArray();
        Assert.Equal("shard 7, requests/s, model lstm, ok; 400 steps of history", lines[0]);
        // Columns of the drawing are fortyseventh parts of the highest value, 60.
        Assert.EndsWith(" 50  " + Blank(4) + "▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒┃▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒   ●", Row(lines, "07:50:00"));
        Assert.EndsWith(" -  " + Blank(5) + "▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒┃▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒", Row(lines, "07:55:00"));
        Assert.Contains("10   20   40", Row(lines, "08:00:00"));
        Assert.Contains(
            "ensemble weights for steps 1–4, 5–12 and 13–30: lstm 40 % 70 % 100 %, ses 60 % 30 % 0 %", lines);
        Assert.Contains("observed coverage: P50 52 %, P90 91 % in 210 comparisons", lines);
        Assert.Contains("profile: event sale, times 2.5 from 01-15 08:05:00 to 01-15 08:10:00", lines);
        Assert.Contains("backtest lstm: loss 1.5 over 20 windows, beats the baselines", lines);
        Assert.True(Array.FindIndex(lines, line => line.StartsWith("now", StringComparison.Ordinal))
            < Array.IndexOf(lines, Row(lines, "08:00:00")));
    }

    [Fact]
    public async Task A_nodes_forecast_shows_its_limit_its_odds_and_who_makes_the_load()
    {
        _admin.Answer("GET /api/v1/forecasts/nodes/n2", """
            {"node":"n2","metric":"cpuShare","stepSeconds":300,"startUnixMs":1800000000000,"current":0.5,"measured":0.8,
             "threshold":0.8,"median":[0.55,0.7],"high":[0.65,0.9],"highLevel":0.9,"overloadProbability":0.34,
             "breachUnixMsAct":1800000400000,"peakUnixMs":1800000300000,"backgroundShare":0.05,"untrustedShare":0.1,
             "parts":[{"shard":3,"leads":true,"share":0.4},{"shard":9,"leads":false,"share":0.25}]}
            """);
        var run = await CtlAsync("forecast", "n2");
        Assert.StartsWith("node n2, CPU, now 80 %, limit 80 %\nthe planner assumes 50 %: the median of the last "
            + "few seconds, adjusted for moves in progress\nprobability of exceeding the limit at any time within 10 "
            + "min: 34 %; reaches the alert probability by 01-15 08:06:40\n",
            run.Output);
        Assert.Contains("at its peak, 01-15 08:05:00: shard 3 (leads) 40 %, shard 9 25 %, overhead 5 %",
            run.Output);
        Assert.Contains("10 % of that comes from shards with too little history", run.Output);
        Assert.Contains("┃▒▒▒▒╎▒▒▒▒▒", run.Output);
    }

    [Fact]
    public async Task A_nodes_forecast_goes_on_from_its_past_and_lists_its_moves()
    {
        _admin.Answer("GET /api/v1/forecasts/nodes/n2", """
            {"node":"n2","metric":"cpuShare","stepSeconds":300,"startUnixMs":1800000000000,"current":0.5,
             "threshold":0.8,"median":[0.5,0.5],"high":[0.7,0.7],"low":[0.3,0.3],"highLevel":0.9,
             "overloadProbability":0.02,"peak":0.61,"peakUnixMs":1800000300000,"backgroundShare":0.05,
             "untrustedShare":0,"parts":[],
             "past":{"startUnixMs":1799999880000,"stepSeconds":60,"values":[0.9,null]},
             "moves":[{"unixMs":1799999940000,"state":"done","shard":7,"kind":"leaderTransfer","from":"n2","to":"n1"}]}
            """);
        var lines = (await CtlAsync("forecast", "n2")).Output.Split('\n');
        Assert.EndsWith(": 2 %; likely peak 61 %", lines[1]);
        Assert.Matches("^time +P50 +P90 +actual", lines[2]);
        Assert.Matches("^01-15 07:58:00 +90 % +╎ +●$", lines[3]);
        Assert.Equal("now", lines[4]);
        Assert.Matches("^01-15 08:00:00 +50 % +70 % +▒+┃▒+ +╎$", lines[5]);
        Assert.Contains("01-15 07:59:00: leadership of shard 7 from n2 to n1, done", lines);
    }

    [Fact]
    public async Task A_nodes_forecast_of_many_steps_fits_on_a_screen()
    {
        var rising = string.Join(',', Enumerable.Range(0, 240).Select(step => step / 1000.0));
        _admin.Answer("GET /api/v1/forecasts/nodes/n2", $$"""
            {"node":"n2","metric":"cpuShare","stepSeconds":15,"startUnixMs":1800000000000,"current":0.5,
             "threshold":0.8,"median":[{{rising}}],"high":[{{rising}}],"highLevel":0.9,"overloadProbability":0.004,
             "peakUnixMs":1800000300000,"backgroundShare":0.05,"untrustedShare":0,"parts":[]}
            """);
        var lines = (await CtlAsync("forecast", "n2")).Output.Split('\n');
        Assert.Equal("probability of exceeding the limit at any time within 60 min: under 1 %", lines[1]);
        Assert.Matches("^time +P50 +P90", lines[2]);
        Assert.Equal(24, lines.Count(line => line.StartsWith("01-15 ", StringComparison.Ordinal)));
        Assert.Matches("^01-15 08:57:30 +24 % +24 %", lines[26]);
        Assert.Contains("each row shows the maximum of 10 steps of 15 s", lines[28]);
    }

    [Fact]
    public async Task Each_resource_of_a_node_has_its_range_and_its_accuracy()
    {
        _admin.Answer("GET /api/v1/forecasts/nodes/n2", """
            {"node":"n2","metric":"cpuShare","stepSeconds":300,"startUnixMs":1800000000000,"current":0.5,
             "threshold":0.8,"median":[0.5,0.5],"high":[0.7,0.7],"highLevel":0.9,"overloadProbability":0.02,
             "peakUnixMs":1800000300000,"backgroundShare":0.05,"untrustedShare":0,"parts":[],
             "resources":[{"resource":"disk","current":0.6,"peak":0.9,"threshold":0.85,"breachUnixMsP50":1800000400000,
               "low":[0.65,0.8],"median":[0.7,0.9],"high":[0.75,1],
               "accuracy":{"leadSeconds":900,"comparisons":40,"error":0.02,"presentError":0.1,"coverage":0.8}}]}
            """);
        var lines = (await CtlAsync("forecast", "n2")).Output.Split('\n');
        Assert.Contains(
            "disk: now 60 %, peak 90 %, limit 85 %, expected to exceed it by 01-15 08:06:40; forecasts 15 min ahead "
            + "were off by 2 percentage points (the present value by 10), and the range held in 80 % of 40 comparisons",
            lines);
        Assert.Contains(lines, line => line.StartsWith("01-15 08:05:00", StringComparison.Ordinal)
            && line.Contains("90 % (80 % to 100 %)", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Costs_are_shown_with_two_standard_errors()
    {
        _admin.Answer("GET /api/v1/costs", """
            {"readMicros":{"value":12.3,"error":0.5},"writeMicros":{"value":31},"followerWriteMicros":{"value":14},
             "idleCores":{"value":0.05,"error":0.004},"samples":1234,"residualCores":0.02,
             "forwardMicros":{"value":4},"followerReadMicros":{"value":9},"transactionMicros":{"value":50},
             "nodes":[{"node":"n1","cores":0.8,"unattributedCores":0.11,"entryCores":0.2,"speed":1}]}
            """);
        var run = await CtlAsync("costs");
        var lines = run.Output.Split('\n').Select(line => line.TrimEnd()).ToArray();
        Assert.Equal("Estimated from 1234 samples, with a residual error of 0.02 cores", lines[0]);
        Assert.Matches("^a read +12.3 +1  µs$", Row(lines, "12.3"));
        Assert.Matches(@"^a write on each follower +14 +\?  µs$", Row(lines, "each follower"));
        Assert.Matches("^n1 +0.8 +0.11 +0.2 +1$", Row(lines, "n1"));
    }

    [Theory]
    [InlineData("0")]
    [InlineData("65536")]
    [InlineData("n 2")]
    [InlineData("")]
    public async Task A_forecast_of_nothing_is_refused_by_name(string target)
    {
        var run = await CtlAsync("forecast", target);
        Assert.Equal(2, run.ExitCode);
        Assert.Contains(
            $"SHARD|NODE '{target}': must be the number of a shard (1 to 65535) or the name of a node", run.Errors);
    }

    private static string Row(string[] lines, string time) =>
        Assert.Single(lines, line => line.Contains(time, StringComparison.Ordinal));

    private static string Blank(int columns) => new(' ', columns);

    private Task<CliRun> CtlAsync(params string[] args) =>
        CliRun.OfAsync(new Dictionary<string, string> { ["SHARDSTORE_ADMIN"] = _admin.Url }, ["ctl", .. args]);
}
