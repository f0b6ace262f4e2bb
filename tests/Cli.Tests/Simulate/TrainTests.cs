using System.Security.Cryptography;
using System.Text.Json;
using ShardStore.Cli.Tests.Evaluate;
using ShardStore.Tests;

namespace ShardStore.Cli.Tests.Simulate;

[Trait("Category", Categories.Slow)]
public class TrainTests
{
    private static readonly string[] s_small =
    [
        "--scenario", "day-phases", "--shards", "16", "--nodes", "4", "--tick", "300", "--forecasters", "baselines",
        "--load", "0.5", "--peak-load", "0.55", "--seed", "7", "--json",
    ];

    [Fact]
    public async Task The_agent_finds_a_hidden_knee_and_simulate_can_start_from_its_state()
    {
        using var folder = new TraceFolder();
        var (path, policy) = (folder.At("agent.json"), folder.At("policy.json"));
        File.WriteAllText(policy, """{"format":1,"agent":{"movePriceMax":1}}""");
        var trial = await ResultAsync(
            ["train", .. s_small, "--hidden", "early-knee", "--policy", policy, "--out", path]);
        Assert.Equal(Number(trial, "true_knee"), Number(trial, "learned_knee"), tolerance: 0.03);
        Assert.True(Number(trial, "learned") < 0.75 * Number(trial.GetProperty("arms"), "own"), $"{trial}");

        string[] learned = [.. s_small, "--balancer", "learned"];
        Assert.True(Number(await ResultAsync([.. learned, "--agent", path]), "leader_transfers")
            > Number(await ResultAsync(learned), "leader_transfers"));

        File.AppendAllText(path, " ");
        var refused = await CliRun.OfAsync(["simulate", .. learned, "--agent", path]);
        Assert.Equal(2, refused.ExitCode);
        Assert.Contains("SHA-256", refused.Errors);
    }

    [Theory]
    [InlineData("""{"format":1,"arms":["own"]}""", 0, "is from an earlier release")]
    [InlineData("""{"Format":3,"State":{"Belief":{"Chances":[1]}},"Choices":[]}""", 2, "is not an agent file")]
    [InlineData("[]", 2, "is not an agent file")]
    public async Task Older_agent_files_are_accepted_and_other_files_are_not(string text, int exitCode, string expected)
    {
        using var folder = new TraceFolder();
        var path = folder.At("agent.json");
        File.WriteAllText(path, text);
        File.WriteAllText(path + ".sha256", Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path))));
        var run = await CliRun.OfAsync(["simulate", .. s_small, "--balancer", "learned", "--agent", path]);
        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains(expected, run.Output + run.Errors);
    }

    [Theory]
    [InlineData("--scenario office --hidden knee", 2, "early-knee")]
    [InlineData("--out /no/such/agent", 2, "--trace or --scenario is missing")]
    [InlineData("--scenario office --out /no/such/agent", 2, "must be a file in an existing directory")]
    [InlineData("--scenario office --balancer off", 2, "'--balancer' is not recognized; expected one of --trace")]
    public async Task What_cannot_be_done_is_one_line(string options, int exitCode, string expected)
    {
        var run = await CliRun.OfAsync(["simulate", "train", .. options.Split(' ')]);
        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains(expected, run.Errors);
        if (exitCode == 2)
            Assert.Single(run.Errors.TrimEnd('\n').Split('\n'));
    }

    private static double Number(JsonElement parent, string name) => parent.GetProperty(name).GetDouble();

    private static async Task<JsonElement> ResultAsync(string[] options)
    {
        var run = await CliRun.OfAsync(["simulate", .. options]);
        Assert.True(run.ExitCode == 0, run.Errors);
        return Assert.Single(JsonElement.Parse(run.Output).GetProperty("results").EnumerateArray());
    }
}
