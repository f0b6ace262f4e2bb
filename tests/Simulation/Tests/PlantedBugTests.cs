using ShardStore.Simulation.Mutation;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class PlantedBugTests(ITestOutputHelper output)
{
    private static readonly int[] MustBePlanted =
        [3, 7, 8, 19, 20, 22, 23, 24, 32, 33, 37, 38, 43, 49, 52, 56, 57, 59, 63, 71, 72];

    [LongFact]
    public void The_tests_detect_every_planted_bug()
    {
        var (exit, printed) = Command.Run(
            DocPages.Root, TimeSpan.FromHours(1), "dotnet", typeof(BugHunt).Assembly.Location, "--bug", "ci",
            "--threads", $"{Math.Clamp(Environment.ProcessorCount, 1, 4)}");
        Assert.True(exit == 0, printed);
        new Figures(output).Write(printed.Trim().Split('\n')[^1]);
    }

    [ToolFact(OutsidePrograms.Git)]
    public void Every_planted_bug_still_applies()
    {
        var touched = PlantedBug.All.SelectMany(bug => bug.Touched);
        Assert.All(touched, file => Assert.Matches("^(src|tests/MemoryStore)/", file));
        var woven = string.Concat(BugWeaver.Weave(PlantedBug.All).Values);
        Assert.All(PlantedBug.All, bug => Assert.Contains(BugSwitch.Condition(bug.Name), woven));
    }

    [Theory]
    [InlineData("int F() => 1;", "int F() { if (ON) { return 2; } else { return 1; } }")]
    [InlineData("void F() => G(1);", "void F() { if (ON) { G(2); } else { G(1); } }")]
    [InlineData("void F() { G(1); }", "void F() { if (ON) { G(2); } else { G(1); } }")]
    [InlineData("int P => 1;", "int P { get { if (ON) { return 2; } else { return 1; } } }")]
    public void A_changed_body_becomes_a_branch(string member, string woven) => Assert.Equal(
        $"class C {{ {woven.Replace("ON", BugSwitch.Condition("two"))} }}",
        BugWeaver.Weave($"class C {{ {member} }}", [("two", $"class C {{ {member.Replace('1', '2')} }}")]));

    [Fact]
    public void A_patch_that_changes_a_declaration_is_named() => Assert.StartsWith(
        "two may change only",
        Assert.Throws<InvalidDataException>(
            () => BugWeaver.Weave("class C { int f = 1; }", [("two", "class C { int f = 2; }")])).Message);

    [Fact]
    public void Every_case_that_must_be_planted_is()
    {
        var planted = PlantedBug.All.SelectMany(bug => bug.Cases).ToHashSet();
        Assert.Superset(MustBePlanted.ToHashSet(), planted);
    }
}
