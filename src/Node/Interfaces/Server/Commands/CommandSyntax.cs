using System.Collections.Frozen;
using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>A command's line in CommandSyntax.txt, from which COMMAND DOCS and the HELP subcommands are derived.
/// </summary>
/// <param name="Since">The release of Redis or Valkey that introduced the command.</param>
/// <param name="Usage">The arguments, in the notation that <see cref="SyntaxNode.Parse"/> reads.</param>
/// <param name="Summary">One line that describes the command.</param>
internal sealed record CommandSyntax(string Since, string Usage, string Summary)
{
    private static readonly Lazy<FrozenDictionary<string, CommandSyntax>> s_byName = new(Load);
    private static readonly CommandSyntax s_help = new("6.2.0", "", "Print this help");
    private static readonly CommandSyntax s_unknown = new("1.0.0", "", "");

    public static IEnumerable<string> Names => s_byName.Value.Keys;

    public SyntaxNode[] Arguments { get; } = SyntaxNode.Parse(Usage);

    public static CommandSyntax Of(CommandSpec spec)
    {
        var syntax = s_byName.Value.GetValueOrDefault(
            spec.Name, spec.Name.EndsWith("|help", StringComparison.Ordinal) ? s_help : s_unknown);
        return spec.Summary.Length > 0 ? syntax with { Summary = spec.Summary } : syntax;
    }

    private static FrozenDictionary<string, CommandSyntax> Load()
    {
        using var file = new StreamReader(typeof(CommandSyntax).Assembly.GetManifestResourceStream("CommandSyntax")!);
        return file.ReadToEnd().ReplaceLineEndings("\n").Replace("\n    ", " ", StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(static line => line[0] != '#')
            .Select(static line => line.Split(" -- "))
            .Select(static parts => (Words: parts[0].Split(' ', 3), Summary: parts.ElementAtOrDefault(1) ?? ""))
            .ToFrozenDictionary(
                static line => line.Words[0],
                static line => new CommandSyntax(line.Words[1], line.Words.ElementAtOrDefault(2) ?? "", line.Summary));
    }
}
