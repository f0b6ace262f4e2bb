using System.Collections.Immutable;
using System.Text;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>Who somebody is to the cluster, and what that allows. Never changed: rules make another one.</summary>
internal sealed record User(string Name)
{
    public const string DefaultName = "default";

    /// <summary>What a cluster that nobody has set up has: everybody may do everything.</summary>
    public static readonly User Everybody = new(DefaultName)
    {
        IsOn = true,
        NeedsNoPassword = true,
        Root = RuleSet.Nothing.WithAllCommands(true).WithKeys(KeyPattern.Every).WithChannel("*"),
    };

    public bool IsOn { get; init; }
    public bool NeedsNoPassword { get; init; }
    public ImmutableArray<StoredPassword> Passwords { get; init; } = [];
    public RuleSet Root { get; init; } = RuleSet.Nothing;

    /// <summary>Each allows something for itself.</summary>
    public ImmutableArray<RuleSet> Selectors { get; init; } = [];

    public bool IsOpen => IsOn && NeedsNoPassword;

    public bool HasDatabaseRules => !Root.HasAllDatabases || Selectors.Any(selector => !selector.HasAllDatabases);

    public static bool IsValidName(string name) =>
        name.Length > 0 && !name.Any(c => c is ' ' or '\0' or >= '\t' and <= '\r');

    /// <summary>Names and rules are stored with one character per byte; people write them in UTF-8.</summary>
    public static string Display(string text) => Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(text));

    /// <summary>The rules that make this user out of a new one, with blanks between them, as in an ACL file. A password
    /// is in it as its slow hash.</summary>
    public string TellRules()
    {
        var words = new List<string> { IsOn ? "on" : "off" };
        if (NeedsNoPassword)
            words.Add("nopass");
        words.AddRange(Passwords.Select(password => password.ToString()));
        words.Add(Root.ToString());
        words.AddRange(Selectors.Select(selector => $"({selector})"));
        return string.Join(' ', words);
    }
}
