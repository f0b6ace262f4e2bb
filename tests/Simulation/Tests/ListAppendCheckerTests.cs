using ShardStore.Tests.Histories;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class ListAppendCheckerTests
{
    [Theory]
    [InlineData("1", "2", 0, null)]
    [InlineData("", "", 0, null)]
    [InlineData("1", "", 0, "cycle")]
    [InlineData("", "", 3, "cycle")]
    [InlineData("2", "2", 0, "does not begin")]
    public void A_reader_sees_all_of_a_transaction_or_precedes_it(string a, string b, int readAt, string? violation)
    {
        var write = new ListTransaction("write") { CalledAt = 1, ReturnedAt = 2 };
        write.Appends.AddRange([("a", "1", 1), ("b", "2", 1)]);
        var read = new ListTransaction("read") { CalledAt = readAt, ReturnedAt = 4 };
        read.Reads.AddRange([("a", a == "" ? [] : [a]), ("b", b == "" ? [] : [b])]);

        var found = ListAppendChecker.FindViolation([write, read], new() { ["a"] = ["1"], ["b"] = ["2"] });

        Assert.Contains(violation ?? "none found", found ?? "none found");
    }

    [Fact]
    public void A_transaction_of_unknown_outcome_is_applied_completely_or_not_at_all()
    {
        var write = new ListTransaction("write") { Appends = { ("a", "1", 0), ("b", "2", 0) } };
        Assert.Null(ListAppendChecker.FindViolation([write], new() { ["a"] = [], ["b"] = [] }));
        Assert.NotNull(ListAppendChecker.FindViolation([write], new() { ["a"] = ["1"], ["b"] = [] }));
    }
}
