using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace ShardStore.Style.Tests;

/// <summary>The tests must pass on a machine that has only the .NET SDK and Debian's base packages.</summary>
public sealed partial class OutsideProgramTests
{
    private const string Catalog = "OutsidePrograms";

    private static readonly string[] s_alwaysInstalled =
        "bash chmod cp dd dotnet env fallocate fsfreeze mkfifo mkfs.ext4 mount sh tar truncate umount".Split(' ');

    private static readonly SourceFile[] s_files = [.. SourceTree.Files.Where(file => file.IsIn("tests"))];

    [Fact]
    public void Only_the_catalog_names_outside_programs() => AssertNone(
        from file in s_files
        where Path.GetFileNameWithoutExtension(file.Path) != Catalog
        from match in NamedProgram().Matches(string.Join('\n', file.Lines))
        where !s_alwaysInstalled.Contains(match.Groups["name"].Value)
        select $"{file.Path}: take {match.Groups["name"]} from {Catalog}");

    /// <summary>Follows the uses of each program through members of the same type and through static members.</summary>
    [Fact]
    public void A_test_that_uses_an_outside_program_is_skipped_without_it()
    {
        var members = s_files.SelectMany(file => file.Syntax.DescendantNodes().OfType<TypeDeclarationSyntax>())
            .SelectMany(type => type.Members).Where(member => NameOf(member) is not null).ToArray();
        var users = members.SelectMany(member => NamesUsedBy(member).Select(name => (name, member)))
            .ToLookup(use => use.name, use => use.member);
        var needy = members.Where(member => member is FieldDeclarationSyntax && TypeOf(member) == Catalog).ToList();
        for (var i = 0; i < needy.Count; i++)
            needy.AddRange([.. users[$"{TypeOf(needy[i])}.{NameOf(needy[i])}"].Except(needy)]);
        Assert.Contains(needy, member => TypeOf(member) == "RedisToolTests");
        AssertNone(
            from test in needy
            where UnconditionalTest().IsMatch(test.AttributeLists.ToString())
            select $"{TypeOf(test)}.{NameOf(test)}: name the programs that it uses in [ToolFact]");
    }

    private static string TypeOf(SyntaxNode member) => ((TypeDeclarationSyntax)member.Parent!).Identifier.Text;

    private static string? NameOf(MemberDeclarationSyntax member) => member switch
    {
        MethodDeclarationSyntax method => method.Identifier.Text,
        PropertyDeclarationSyntax property => property.Identifier.Text,
        FieldDeclarationSyntax field => field.Declaration.Variables[0].Identifier.Text,
        _ => null,
    };

    private static IEnumerable<string> NamesUsedBy(MemberDeclarationSyntax member)
    {
        var importsCatalog = ((CompilationUnitSyntax)member.SyntaxTree.GetRoot()).Usings.ToString().Contains(Catalog);
        foreach (var name in member.DescendantNodes().OfType<IdentifierNameSyntax>())
        {
            if (name.Parent is MemberAccessExpressionSyntax access && access.Name == name)
            {
                yield return $"{access.Expression.GetLastToken()}.{name}";
                continue;
            }
            yield return $"{TypeOf(member)}.{name}";
            if (importsCatalog && name.Parent is not QualifiedNameSyntax)
                yield return $"{Catalog}.{name}";
        }
    }

    private static void AssertNone(IEnumerable<string> problems)
    {
        var text = string.Join('\n', problems);
        Assert.True(text.Length == 0, text);
    }

    [GeneratedRegex("""
        "(?<name>/usr/(s?bin|lib)/[^"]*)"|\b(ToolProcess\.\w+|Process\.Start|ProcessStartInfo)\(\s*"(?<name>[^"]+)"
        """)]
    private static partial Regex NamedProgram();

    [GeneratedRegex(@"\[(Long)?(Fact|Theory)\b")]
    private static partial Regex UnconditionalTest();
}
