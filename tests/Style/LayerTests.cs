using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace ShardStore.Style.Tests;

/// <summary>The folders of src/Node depend on each other in one direction only.</summary>
public class LayerTests
{
    private const string Node = "ShardStore.Node";

    /// <summary>A folder may use only those after it. The files directly in src/Node come last.</summary>
    private static readonly string[] Order =
    [
        "Hosting",
        .. Layer("Interfaces", "Integrations", "Admin", "Server", "Users"),
        .. Layer(
            "Control", "Standby", "Archive", "Recovery", "Scaling", "Balancing", "Migration", "Consensus", "Scrubbing",
            "Purging"),
        .. Layer("Coordination", "Changes", "Transactions", "Forwarding", "Eviction", "Cluster", "Questions"),
        .. Layer("ClusterState", "Metadata", "Events"),
        .. Layer(
            "Shards", "Backup", "Serving", "Replication", "Requests", "Channels", "Tenants", "Telemetry", "Routing"),
        .. Layer("Network", "Transport", "Tls", "Sockets", "Clocks"),
    ];

    private static readonly Dictionary<string, string> FoldersByName =
        Order.ToDictionary(folder => folder.Split('.')[^1]);

    private static readonly SourceFile[] Files = [.. SourceTree.Files.Where(file => file.IsIn("src/Node"))];

    private static readonly ILookup<string, string> TypesByFolder = Files
        .SelectMany(file => file.Syntax.DescendantNodes().OfType<BaseTypeDeclarationSyntax>()
            .Select(type => (Folder: FolderOf(file), Name: type.Identifier.Text)))
        .ToLookup(type => type.Folder, type => type.Name);

    [Fact]
    public void Every_folder_has_a_place_in_the_order() =>
        Assert.Equal(Order.Append("").Order(), Files.Select(FolderOf).Distinct().Order());

    /// <summary>This makes it impossible to use another folder's type without naming the folder.</summary>
    [Fact]
    public void Namespaces_follow_the_folders_and_none_is_imported_globally()
    {
        Assert.All(Files, file => Assert.Equal(
            "ShardStore." + string.Join('.', file.Path.Split('/')[1..^1]),
            file.Syntax.DescendantNodes().OfType<BaseNamespaceDeclarationSyntax>().Single().Name.ToString()));
        Assert.DoesNotContain(
            Files.SelectMany(file => file.Lines), line => line.StartsWith("global using", StringComparison.Ordinal));
        var project = File.ReadAllText(Path.Combine(SourceTree.Root, "src", "Node", $"{Node}.csproj"));
        Assert.DoesNotContain("<Using ", project);
    }

    [Fact]
    public void A_folder_uses_only_the_folders_below_it() => Assert.Empty(
        from file in Files
        from used in FoldersNamedIn(file.Syntax).Distinct()
        where RankOf(used) < RankOf(FolderOf(file))
        select $"{file.Path} uses {used}");

    [Theory]
    [InlineData("using ShardStore.Node.Interfaces.Admin.Views;", "Interfaces.Admin")]
    [InlineData("using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;", "Interfaces.Server")]
    [InlineData("class A { Hosting.NodeCore _core; }", "Hosting")]
    [InlineData("class A { object _table = Server.Commands.AllCommands.Table; }", "Interfaces.Server")]
    [InlineData("class A { Server.ServerState _state; }", "Interfaces.Server")]
    [InlineData("class A { Interfaces.Server.ServerState _state; }", "Interfaces.Server")]
    [InlineData("class A { object _users = session.Server.Users; }", null)]
    public void Imports_and_qualified_names_are_both_found(string code, string? folder) => Assert.Equal(
        folder, FoldersNamedIn(Microsoft.CodeAnalysis.CSharp.CSharpSyntaxTree.ParseText(code).GetRoot())
            .Distinct().SingleOrDefault());

    [Fact]
    public void The_architecture_page_draws_this_order()
    {
        var page = File.ReadAllText(Path.Combine(SourceTree.Root, "docs", "architecture.md"));
        var diagram = page[page.IndexOf("## Layers of a node", StringComparison.Ordinal)..].Split("```")[1];
        Assert.Equal(Order, diagram.Split('\n').Select(line => Regex.Matches(line, @"\b[A-Z]\w+(?=/)"))
            .SelectMany(names => names.Count > 1
                ? Layer(names[0].Value, [.. names.Skip(1).Select(name => name.Value)])
                : names.Select(name => name.Value)));
    }

    private static IEnumerable<string> Layer(string layer, params string[] folders) =>
        folders.Select(folder => $"{layer}.{folder}");

    private static string FolderOf(SourceFile file) => string.Join('.', file.Path.Split('/')[2..^1].Take(2));

    private static int RankOf(string folder) => folder == "" ? Order.Length : Array.IndexOf(Order, folder);

    /// <summary>Within a layer, a name may leave out the layer.</summary>
    private static IEnumerable<string> FoldersNamedIn(SyntaxNode root) =>
        from node in root.DescendantNodes()
        where node is QualifiedNameSyntax or MemberAccessExpressionSyntax
        let name = node.ToString()
        let parts = Regex.Replace(name, @"^(global::)?(ShardStore\.)?Node\.", "").Split('.', '<')
        let folder = FoldersByName.GetValueOrDefault(parts[0]) ?? string.Join('.', parts.Take(2))
        where Order.Contains(folder)
            && (name.StartsWith(Node + ".", StringComparison.Ordinal) || TypesByFolder[folder].Contains(parts[^1]))
        select folder;
}
