using ShardStore.Cli.Ctl;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Tests.Docs;

public sealed class RunbookPageTests
{
    [Fact]
    public void Generated_runbook_is_the_one_that_nodes_serve() =>
        Assert.Contains("`nodeDown`", GeneratedDocs.Check("runbook.md", ("alerts", Runbook.Entries.SelectMany(Lines))));

    private static IEnumerable<string> Lines(RunbookEntryView entry) =>
    [
        $"## {entry.Title}",
        .. WordWrap.Lines($"`{string.Join("`, `", entry.Kinds)}`: {entry.Meaning}", 120), "",
        .. entry.Steps.Select(step => $"- {step}"), "",
    ];
}
