using System.CommandLine;
using System.CommandLine.Parsing;
using ShardStore.Node;

namespace ShardStore.Cli;

/// <summary>Turns the parser's complaints into one line: what was wrong, and what is allowed there.</summary>
internal static class UsageText
{
    public static string Of(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        var complaint = parsed.Errors[0].Message.TrimEnd('.');
        var advice = Allowed(command);
        if (OptionWithoutValue(parsed) is { } given)
        {
            var unit = given.Option.HelpName is { } name ? $" <{name}>" : "";
            complaint = $"{given.IdentifierToken?.Value ?? given.Option.Name}{unit} is missing its value";
            return $"{complaint}. {given.Option.Description?.TrimEnd('.')} (see shardstore {PathOf(parsed)}--help)";
        }
        if (parsed.UnmatchedTokens.Count > 0)
        {
            var typed = WithoutValue(parsed.UnmatchedTokens[0]);
            complaint = $"'{typed}' is not recognized";
            var names = command.Subcommands.Concat<Symbol>(OptionsOf(command)).Where(symbol => !symbol.Hidden);
            if (Suggestion.For(typed, names.Select(symbol => symbol.Name)) is [_, ..] meant)
                advice = $"did you mean '{string.Join("' or '", meant)}'?";
        }
        return $"{complaint}; {advice} (see shardstore {PathOf(parsed)}--help)";
    }

    /// <summary>Unless such an option comes last, the parser takes the name of the next one for its value.</summary>
    private static OptionResult? OptionWithoutValue(ParseResult parsed)
    {
        Option[] options = [.. OptionsOf(parsed.CommandResult.Command)];
        return options.Where(option => option.Arity.MinimumNumberOfValues > 0).Select(parsed.GetResult)
            .FirstOrDefault(result => result is { Implicit: false, IdentifierToken: not null }
                && (result.Tokens.Count < result.IdentifierTokenCount || result.Tokens.Any(IsOption)));

        bool IsOption(Token token) =>
            options.Any(option => option.Name == token.Value || option.Aliases.Contains(token.Value));
    }

    /// <summary>The value of an unknown option may be a password.</summary>
    private static string WithoutValue(string token) => token.StartsWith('-') ? token.Split('=')[0] : token;

    private static string Allowed(Command command)
    {
        var verbs = command.Subcommands.Where(verb => !verb.Hidden).Select(verb => verb.Name).ToArray();
        // A verb that does something by itself has options beside what is below it.
        if (verbs.Length > 0 && command.Action is null)
            return "expected one of " + string.Join(", ", verbs);
        var arguments = command.Arguments.Select(argument => argument.Name.ToUpperInvariant());
        var options = OptionsOf(command).Select(option => option.Name);
        return "expected one of " + string.Join(", ", arguments.Concat(options).Concat(verbs));
    }

    /// <summary>The command's own, and those that its ancestors allow below them.</summary>
    private static IEnumerable<Option> OptionsOf(Command command)
    {
        foreach (var option in command.Options)
            yield return option;
        foreach (var parent in command.Parents.OfType<Command>())
        {
            foreach (var option in OptionsOf(parent).Where(option => option.Recursive))
                yield return option;
        }
    }

    private static string PathOf(ParseResult parsed)
    {
        var names = new List<string>();
        for (var at = parsed.CommandResult; at?.Command is not (null or RootCommand);
            at = at.Parent as CommandResult)
            names.Insert(0, at.Command.Name);
        return names.Count == 0 ? "" : string.Join(' ', names) + " ";
    }
}
