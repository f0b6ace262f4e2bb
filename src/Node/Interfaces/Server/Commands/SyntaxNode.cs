using System.Collections.Frozen;
using System.Text.RegularExpressions;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>An argument of a command, or a group of them, in the model of COMMAND DOCS.</summary>
internal sealed partial record SyntaxNode(string Name, string Type)
{
    public const string PureToken = "pure-token";
    public const string Block = "block";
    public const string OneOf = "oneof";

    private static readonly FrozenSet<string> s_integers =
    [
        "bit", "bits", "capacity", "client-id", "count", "cursor", "db", "decrement", "end", "entries-added",
        "entries-read", "expansion", "frequency", "increment", "index", "iterator", "length", "limit", "milliseconds",
        "min-idle-time", "numfields", "numids", "numkeys", "numlocal", "numreplicas", "offset", "protover", "rank",
        "seconds", "slot", "start", "stop", "ttl", "version",
    ];

    private static readonly FrozenSet<string> s_doubles =
    [
        "amount", "error-rate", "height", "latitude", "longitude", "number", "radius", "score", "timeout", "weight",
        "width",
    ];

    /// <summary>The keyword that precedes the value.</summary>
    public string? Token { get; init; }

    public bool IsOptional { get; init; }
    public bool IsRepeated { get; init; }
    public bool RepeatsToken { get; init; }
    public SyntaxNode[] Children { get; init; } = [];

    public string[] Flags => [.. Flag(IsOptional, "optional"), .. Flag(IsRepeated, "multiple"),
        .. Flag(RepeatsToken, "multiple_token")];

    [GeneratedRegex(@"\.\.\.|[\[\]()|]|[^\s\[\]()|.]+")]
    private static partial Regex Symbols { get; }

    /// <summary>Reads the notation that the head of CommandSyntax.txt describes.</summary>
    public static SyntaxNode[] Parse(string usage) =>
        ReadSequence(new Queue<string>(Symbols.Matches(usage).Select(static symbol => symbol.Value)));

    private static string[] Flag(bool isSet, string name) => isSet ? [name] : [];

    private static SyntaxNode[] ReadSequence(Queue<string> symbols)
    {
        List<SyntaxNode> nodes = [];
        while (symbols.TryPeek(out var next) && next is not ("|" or "]" or ")"))
        {
            var symbol = symbols.Dequeue();
            if (symbol == "...")
                nodes[^1] = nodes[^1] with { IsRepeated = true, RepeatsToken = nodes[^1].Token is not null };
            else
                nodes.Add(symbol is "[" or "(" ? ReadGroup(symbols, isOptional: symbol == "[") : Leaf(symbol));
        }
        return [.. nodes];
    }

    /// <summary>Also reads the closing bracket.</summary>
    private static SyntaxNode ReadGroup(Queue<string> symbols, bool isOptional)
    {
        List<SyntaxNode> choices = [];
        do
        {
            choices.Add(Join(ReadSequence(symbols)));
        }
        while (symbols.Dequeue() == "|");
        var group = choices is [var only] ? only : Group(OneOf, "-or-", [.. choices]);
        return group with { IsOptional = group.IsOptional || isOptional };
    }

    /// <summary>A keyword at the start becomes the token of what follows it.</summary>
    private static SyntaxNode Join(SyntaxNode[] nodes) => nodes switch
    {
        [var only] => only,
        [{ Type: PureToken, IsOptional: false } keyword, { Token: null, IsOptional: false } value] =>
            value with { Token = keyword.Token },
        [{ Type: PureToken, IsOptional: false } keyword, .. var rest] =>
            new(keyword.Name, Block) { Token = keyword.Token, Children = rest },
        _ => Group(Block, "-", nodes),
    };

    private static SyntaxNode Group(string type, string separator, SyntaxNode[] children) =>
        new(string.Join(separator, children.Select(static child => child.Name)), type) { Children = children };

    private static SyntaxNode Leaf(string word) => !char.IsAsciiLetterLower(word[0])
        ? new(word.ToLowerInvariant(), PureToken) { Token = word }
        : new(word, word switch
        {
            "key" or "newkey" or "source" or "destination" => "key",
            "pattern" => "pattern",
            "unix-time-seconds" or "unix-time-milliseconds" => "unix-time",
            _ => s_integers.Contains(word) ? "integer" : s_doubles.Contains(word) ? "double" : "string",
        });
}
