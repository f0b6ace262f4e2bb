using System.Text;
using System.Text.RegularExpressions;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Commands;

public sealed class CommandSyntaxTests
{
    private static readonly CommandSpec[] s_listed = [.. AllCommands.Table.WithSubcommands.Where(row => row.IsListed)];

    [Fact]
    public void Every_command_has_a_line_and_a_summary()
    {
        var names = s_listed.Select(row => row.Name).Where(name => !name.EndsWith("|help", StringComparison.Ordinal));
        Assert.Equal("", string.Join(' ', names.Except(CommandSyntax.Names).Concat(CommandSyntax.Names.Except(names))));
        Assert.All(s_listed, row => Assert.True(CommandSyntax.Of(row).Summary.Length > 0, row.Name));
    }

    [Fact]
    public void The_arguments_agree_with_the_arity_the_keys_and_a_valid_call() => Assert.Empty(
        from row in s_listed
        where row.Subcommands.Length == 0
        let arguments = CommandSyntax.Of(row).Arguments
        let nameWords = row.Name.Split('|').Length
        let call = string.Concat(CommandSamples.ValidCall(row).Skip(nameWords).Select(word => word + " "))
        where nameWords + arguments.Sum(WordsMin) < Math.Abs(row.Arity)
            || (row.Group != "pubsub" && arguments.Any(HasKey) != (row.Keys.Length > 0))
            || !Regex.IsMatch(call, $"^{string.Concat(arguments.Select(PatternOf))}$", RegexOptions.IgnoreCase)
        select row.Name);

    [Fact]
    public async Task Docs_help_and_key_specifications_have_the_forms_of_redis()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        client.Call("hello 3");
        Assert.EndsWith(
            """
            "arguments": [{"name": "key", "type": "key", "key_spec_index": :0}, {"name": "cursor", "type": "integer"},
            {"name": "pattern", "type": "pattern", "token": "MATCH", "flags": [+optional]},
            {"name": "count", "type": "integer", "token": "COUNT", "flags": [+optional]}]}}
            """.Replace('\n', ' '), client.Call("command docs sscan"));
        Assert.EndsWith(
            """
            [{"flags": [+RO, +access], "begin_search": {"type": "keyword", "spec": {"keyword": "STREAMS",
            "startfrom": :1}}, "find_keys": {"type": "range", "spec": {"lastkey": :-1, "keystep": :1, "limit": :2}}}],
            []]]
            """.Replace('\n', ' '), client.Call("command info xread"));
        Assert.Contains("+USAGE key [SAMPLES count], +    Return the size", client.Call("memory help"));
        Script.Run(client, """
            command getkeysandflags lmove a b left left -> [["a", [+RW, +access, +delete]], ["b", [+RW, +insert]]]
            command getkeysandflags set a 1 -> [["a", [+OW, +update]]]
            command list filterby pattern object|f* -> ["object|freq"]
            """);
    }

    /// <summary>Appends paths to a valid call until its syntax no longer allows them.</summary>
    [Fact]
    public async Task Json_and_bloom_commands_reject_surplus_arguments_and_change_nothing()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        client.Pipeline("""json.set J $ '{"n":1,"a":[1,2],"b":true,"s":"1"}'""", "bf.add B 1");
        string[] state = ["dump J", "dump B", "dbsize"];
        var before = client.Pipeline(state);
        foreach (var row in s_listed.Where(row => row is { Group: "json" or "bf", RunsOnShard: true }))
        {
            var (arguments, words) = (CommandSyntax.Of(row).Arguments, CommandSamples.ValidCall(row).ToList());
            var pattern = $"^{string.Concat(arguments.Select(PatternOf))}$";
            var accepted = Enumerable.Range(1, 4).TakeWhile(count => Regex.IsMatch(
                string.Concat(words.Skip(row.Name.Split('|').Length).Concat(Enumerable.Repeat("$", count))
                    .Select(word => word + " ")), pattern, RegexOptions.IgnoreCase)).Count();
            if (accepted == 4)
                continue;
            words.AddRange(Enumerable.Repeat("$", accepted + 1));
            var reply = client.Call([.. words.Select(Encoding.ASCII.GetBytes)]);
            Assert.True(reply.StartsWith('-'), $"{string.Join(' ', words)} -> {reply}");
        }
        Assert.Equal(before, client.Pipeline(state));
    }

    private static bool HasKey(SyntaxNode node) => node.Type == "key" || node.Children.Any(HasKey);

    private static int WordsMin(SyntaxNode node) =>
        node.IsOptional ? 0 : (node.Token is null ? 0 : 1) + node.Type switch
        {
            SyntaxNode.PureToken => 0,
            SyntaxNode.Block => node.Children.Sum(WordsMin),
            SyntaxNode.OneOf => node.Children.Min(WordsMin),
            _ => 1,
        };

    /// <summary>Matches words that are each followed by a space.</summary>
    private static string PatternOf(SyntaxNode node)
    {
        var token = node.Token is null ? "" : Regex.Escape(node.Token) + " ";
        var value = node.Type switch
        {
            SyntaxNode.PureToken => "",
            SyntaxNode.Block => string.Concat(node.Children.Select(PatternOf)),
            SyntaxNode.OneOf => string.Join('|', node.Children.Select(PatternOf)),
            _ => @"\S+ ",
        };
        var times = node.IsRepeated ? "+" : "";
        return (node.RepeatsToken ? $"(({token}({value}))+)" : $"({token}({value}){times})")
            + (node.IsOptional ? "?" : "");
    }
}
