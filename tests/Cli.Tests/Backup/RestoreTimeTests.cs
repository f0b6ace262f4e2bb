using ShardStore.Cli.Ctl;

namespace ShardStore.Cli.Tests.Backup;

public sealed class RestoreTimeTests
{
    private static readonly DateTimeOffset s_now = new(2031, 5, 4, 13, 30, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("10m", 600_000)]
    [InlineData("10 min ago", 600_000)]
    [InlineData("-1h30m", 5_400_000)]
    [InlineData("1H30M", 5_400_000)]
    [InlineData("2w", 1_209_600_000)]
    [InlineData("1.5s", 1_500)]
    [InlineData("2d", 172_800_000)]
    [InlineData("2031-05-04T13:29:00Z", 60_000)]
    [InlineData("2031-05-04t13:29z", 60_000)]
    [InlineData("2031-05-04 13:29:00", 60_000)]
    [InlineData("2031-05-04 13:29:00 UTC", 60_000)]
    [InlineData("2031-05-04T15:29:59,750000000+02:00", 250)]
    [InlineData("20310504T152900+0200", 60_000)]
    public void Times_and_ages_are_read(string text, long ageMs) =>
        Assert.Equal(s_now.ToUnixTimeMilliseconds() - ageMs, BackupSourceSettings.ParseTime(text, s_now)?.Value);

    [Theory]
    [InlineData("")]
    [InlineData("10")]
    [InlineData("1M")]
    [InlineData("1M 2d")]
    [InlineData("05/04/2031")]
    [InlineData("2031-13-01T00:00:00Z")]
    [InlineData("99999999999999d")]
    [InlineData("yesterday")]
    public void Anything_ambiguous_is_rejected(string text) => Assert.Null(BackupSourceSettings.ParseTime(text, s_now));
}
