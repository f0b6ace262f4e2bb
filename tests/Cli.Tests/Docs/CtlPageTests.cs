using System.CommandLine;

namespace ShardStore.Cli.Tests.Docs;

public sealed class CtlPageTests
{
    [Fact]
    public void Generated_list_of_ctl_commands_matches_the_program()
    {
        var ctl = CommandLine.Build(new FakeHosts(), _ => null).Subcommands.Single(command => command.Name == "ctl");
        var lines = ctl.Subcommands.OrderBy(command => command.Name, StringComparer.Ordinal)
            .SelectMany(command => Lines(command, command.Name));
        Assert.Contains("`policy set`", GeneratedDocs.Check("ctl.md", ("ctl", lines)));
    }

    /// <summary>A command that only groups others has no line. The page shows the first sentence of the help.</summary>
    private static IEnumerable<string> Lines(Command command, string name)
    {
        var inner = command.Subcommands.SelectMany(each => Lines(each, $"{name} {each.Name}"));
        var summary = command.Description!.Replace("; ", ". ").Split(". ")[0].TrimEnd('.');
        return command.Action is null ? inner : inner.Prepend($"- `{name}`: {summary}.");
    }
}
