using System.Text.Json;
using ShardStore.Tests;

namespace ShardStore.Cli.Tests.Upgrade;

/// <summary>During an upgrade `ctl` asks nodes of release 1.0.0, too, whose answers lack what came later. The file has
/// what such a cluster answered.</summary>
public sealed class FirstReleaseAnswersTests : IAsyncLifetime
{
    private FakeAdmin _admin = null!;

    public async Task InitializeAsync()
    {
        _admin = await FakeAdmin.StartAsync();
        var file = Path.Combine(DocPages.Root, "tests", "Cli.Tests", "Upgrade", "answers-1.0.0.json");
        using var answers = JsonDocument.Parse(await File.ReadAllTextAsync(file));
        foreach (var answer in answers.RootElement.EnumerateObject())
            _admin.Answer($"GET /api/v1/{answer.Name}", answer.Value.GetRawText());
    }

    public async Task DisposeAsync() => await _admin.DisposeAsync();

    [Theory]
    [InlineData("status", "3 of 3 up")]
    [InlineData("nodes", "n3")]
    [InlineData("shards", "13653-16383")]
    [InlineData("migrations", "asked for by the operator")]
    [InlineData("recommendations", "")]
    [InlineData("outcomes", "")]
    [InlineData("learning", "")]
    [InlineData("costs", "a read")]
    [InlineData("alerts", "")]
    [InlineData("events", "founded")]
    [InlineData("forecast 1", "")]
    [InlineData("forecast n1", "")]
    [InlineData("model", "")]
    [InlineData("policy get", "\"threshold\": 0.7")]
    [InlineData("policy history", "")]
    [InlineData("why 1", "")]
    [InlineData("why m1", "")]
    public async Task Every_view_reads_them(string command, string expected)
    {
        var run = await CliRun.OfAsync(["ctl", .. command.Split(' '), "--admin", _admin.Url]);
        Assert.True(run.ExitCode == 0, run.Errors);
        Assert.NotEmpty(run.Output);
        Assert.Contains(expected, run.Output);
    }
}
