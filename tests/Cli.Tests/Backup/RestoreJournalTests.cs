using System.Text;
using ShardStore.Cli.Backup;

namespace ShardStore.Cli.Tests.Backup;

/// <summary>How `--resume` treats options that differ from those of the unfinished restore.</summary>
public sealed class RestoreJournalTests : IDisposable
{
    private const long ChosenMs = 1_800_000_000_000;
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("shardstore-test-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(null, null, null, true)]
    [InlineData(null, "latest", null, true)]
    [InlineData(null, "2027-01-15T08:00:00Z", ChosenMs, true)]
    [InlineData(null, "2027-01-15T07:59:59Z", ChosenMs - 1000, false)]
    [InlineData("10m", null, null, true)]
    [InlineData("10m", "10m", ChosenMs + 5000, true)]
    [InlineData("10m", "20m", ChosenMs - 595_000, false)]
    [InlineData("10m", "latest", null, false)]
    public void Another_time_is_refused(string? first, string? second, long? secondMs, bool isAccepted)
    {
        Interrupt(Options("") with { AtText = first });
        var journal = new RestoreJournal(Options("") with { AtText = second, From = new("backup", null, secondMs) });

        if (isAccepted)
            Assert.Equal((ChosenMs, 2), (journal.Resume().AtMs, journal.Resume().ShardsDone));
        else
            Assert.Contains("omit --at", Assert.Throws<BackupException>(journal.Resume).Message);
    }

    [Theory]
    [InlineData("", "merge verify", "2")]
    [InlineData("merge verify", "", "2")]
    [InlineData("match verify", "match verify", "2")]
    [InlineData("match merge verify", "match merge", "2")]
    [InlineData("match", "match merge", "0")]
    [InlineData("match merge", "match merge verify", "0")]
    [InlineData("match merge", "match", "add --merge again")]
    [InlineData("match", "match verify", "omit --verify")]
    public void Other_options_hold_for_all_shards_or_are_refused(string first, string second, string expected)
    {
        Interrupt(Options(first));
        var journal = new RestoreJournal(Options(second));

        if (int.TryParse(expected, out var shardsDone))
            Assert.Equal(shardsDone, journal.Resume().ShardsDone);
        else
            Assert.Contains(expected, Assert.Throws<BackupException>(journal.Resume).Message);
    }

    [Theory]
    [InlineData("a* b*", "x y", true)]
    [InlineData("b* a* a*", "y x y", true)]
    [InlineData("a*", "x y", false)]
    [InlineData("a* b*", "x y z", false)]
    [InlineData("a* b* x", "y", false)]
    [InlineData("", "", false)]
    public void Other_exclusions_are_refused(string patterns, string names, bool isAccepted)
    {
        Interrupt(Excluding("a* b*", "x y"));
        var journal = new RestoreJournal(Excluding(patterns, names));

        if (isAccepted)
            Assert.Equal(2, journal.Resume().ShardsDone);
        else
            Assert.Contains("other exclusions", Assert.Throws<BackupException>(journal.Resume).Message);

        RestoreOptions Excluding(string globs, string keys) => Options("") with
        {
            Exclusions = globs == "" ? null : new(globs.Split(' '), keys.Split(' ').Select(Encoding.UTF8.GetBytes)),
        };
    }

    [Fact]
    public void A_record_of_release_1_3_is_resumed()
    {
        var journal = new RestoreJournal(Options("match verify"));
        File.WriteAllText(journal.Prefix + ".json", """{"intoClusterId": "cafe", "atMs": 5, "shardsDone": 2}""");

        Assert.Equal((5, 2), (journal.Resume().AtMs, journal.Resume().ShardsDone));
    }

    private static void Interrupt(RestoreOptions options)
    {
        var journal = new RestoreJournal(options);
        journal.Save(journal.Begin("cafe", ChosenMs) with { ShardsDone = 2 });
    }

    private RestoreOptions Options(string flags) => new()
    {
        Admin = new Uri("http://127.0.0.1:1"),
        From = new("backup", null, null),
        Tls = null!,
        TemporaryDirectory = _folder.FullName,
        Match = flags.Contains("match") ? "*" : null,
        Merge = flags.Contains("merge"),
        Verify = flags.Contains("verify"),
    };
}
