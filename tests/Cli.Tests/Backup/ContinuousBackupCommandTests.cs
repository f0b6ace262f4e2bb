using ShardStore.Cli.Settings;

namespace ShardStore.Cli.Tests.Backup;

public sealed class ContinuousBackupCommandTests : IAsyncLifetime
{
    private const string Route = "/api/v1/backups/continuous";

    private FakeAdmin _admin = null!;

    public async ValueTask InitializeAsync() => _admin = await FakeAdmin.StartAsync();

    public async ValueTask DisposeAsync() => await _admin.DisposeAsync();

    [Theory]
    [InlineData("60s", 60)]
    [InlineData("90m", 5_400)]
    [InlineData("5 MIN", 300)]
    [InlineData("1.5h", 5_400)]
    [InlineData("14D", 1_209_600)]
    [InlineData("2w", 1_209_600)]
    [InlineData("1d12h", 129_600)]
    [InlineData("60", null)]
    [InlineData("1M", null)]
    [InlineData("1d 12", null)]
    [InlineData("59s", null)]
    [InlineData("1y", null)]
    public void A_retention_needs_an_unambiguous_unit(string text, int? seconds) =>
        Assert.Equal(seconds, ContinuousBackupSettings.Retention("retention").Parse(text)?.Value);

    [Fact]
    public void No_setting_reads_a_capital_M_as_minutes() =>
        Assert.Equal([null, null, 1], new[] { "s", "ms", "MiB" }.Select(unit => Units.Parse("1M", unit)));

    [Theory]
    [InlineData(false, "keeps running")]
    [InlineData(true, "has stopped")]
    public async Task A_stop_that_misses_the_last_writes_fails(bool isConfirmed, string state)
    {
        _admin.Answer($"GET {Route}", View(nowMs: 10_000), View(nowMs: 100_000));
        _admin.Answer($"DELETE {Route}", "{}");

        var run = await CtlAsync(isConfirmed ? ["stop", "--yes"] : ["stop"]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains(state, run.Errors);
        Assert.Contains("the writes after 1970-01-01T00:00:05.000Z are not archived: the disk is full", run.Errors);
        Assert.Equal(isConfirmed, _admin.Requests.Contains($"DELETE {Route}"));
    }

    private static string View(long nowMs) => $$"""
        { "isRunning": true, "unixMs": {{nowMs}}, "location": "/backup", "retentionSeconds": 1209600,
          "isEncrypted": true, "windows": [{ "fromUnixMs": 0, "toUnixMs": 5000 }], "problem": "the disk is full" }
        """;

    private Task<CliRun> CtlAsync(params string[] words) =>
        CliRun.OfAsync(["ctl", "--admin", _admin.Url, "backup", .. words]);
}
