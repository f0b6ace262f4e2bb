using System.CommandLine;
using System.CommandLine.Parsing;
using ShardStore.Cli.Settings;

namespace ShardStore.Cli;

/// <summary>Puts settings on a command as options. All are read as text: parsing is the setting's own, so that a bad
/// value gives the same one line whether it came from the command line, the environment or a file.</summary>
internal sealed class SettingOptions
{
    private readonly List<(Setting Setting, Option Option)> _options = [];

    /// <param name="recursive">Also allowed after subcommands.</param>
    public SettingOptions(Command command, IEnumerable<Setting> settings, bool recursive = false)
    {
        foreach (var setting in settings)
        {
            var option = OptionOf(setting);
            option.Recursive = recursive;
            if (setting.Alias is { } alias)
                option.Aliases.Add("--" + alias);
            command.Add(option);
            _options.Add((setting, option));
        }
    }

    public Dictionary<string, string> Given(ParseResult parsed)
    {
        var given = new Dictionary<string, string>();
        foreach (var (setting, option) in _options)
        {
            if (parsed.GetResult(option) is not { Implicit: false } result)
                continue;
            // Errors name the option as the user spelled it.
            var name = setting.Alias is { } alias && result.IdentifierToken?.Value == "--" + alias
                ? alias
                : setting.Name;
            given[name] = result.Tokens.Count > 0 ? result.Tokens[^1].Value : setting.IsFlag ? "true" : "";
        }
        return given;
    }

    /// <summary>All values that the command line gives for a repeatable setting.</summary>
    public T[] GetAll<T>(ParseResult parsed, Setting<T> setting)
    {
        var tokens = parsed.GetResult(_options.Single(each => each.Setting == setting).Option)?.Tokens ?? [];
        return [.. tokens.Select(token => new SettingValues(
            new Dictionary<string, string> { [setting.Name] = token.Value }, _ => null, file: null).Get(setting))];
    }

    private static Option OptionOf(Setting setting)
    {
        var name = "--" + setting.Name;
        if (setting.IsFlag)
            return new Option<bool>(name) { Description = setting.Help, Arity = ArgumentArity.ZeroOrOne };
        Option option = setting.IsRepeatable ? new Option<string[]>(name) : new Option<string>(name);
        option.Description = $"{setting.Help} Allowed: {setting.Allowed}. Default: {setting.DefaultText}.";
        option.HelpName = setting.Unit;
        option.Arity = setting.IsRepeatable ? ArgumentArity.OneOrMore : ArgumentArity.ExactlyOne;
        if (setting.IsRepeatable)
            option.Validators.Add(RequireValues);
        return option;
    }

    /// <summary>If a shell variable is empty, the parser takes the next option for the value, which drops both.
    /// </summary>
    private static void RequireValues(OptionResult given)
    {
        if (given.Tokens.Count < given.IdentifierTokenCount
            || given.Tokens.Any(token => token.Value.StartsWith("--", StringComparison.Ordinal)))
            given.AddError($"{given.Option.Name} needs a value that does not begin with '--'");
    }
}
