using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;
using ShardStore.Tests;

namespace ShardStore.Simulation.Mutation;

/// <summary>Puts all bugs into one version of the sources, so that one compilation serves them all. A method that a
/// patch changes gets both bodies, and chooses between them with <see cref="BugSwitch"/>.</summary>
public static class BugWeaver
{
    /// <summary>Returns the new text of every file that one of the bugs touches.</summary>
    public static Dictionary<string, string> Weave(IEnumerable<PlantedBug> bugs) => bugs
        .SelectMany(bug => bug.Apply().Select(file => (File: file.Key, Variant: (bug.Name, file.Value))))
        .GroupBy(each => each.File, each => each.Variant)
        .ToDictionary(file => file.Key, file => Weave(File.ReadAllText($"{DocPages.Root}/{file.Key}"), file));

    public static string Weave(string original, IEnumerable<(string Bug, string Text)> variants)
    {
        var root = Parse(original);
        var (outline, bodies) = Split(root);
        var (known, additions) = (MembersOf(root).Select(NameOf).ToHashSet(), new List<TextChange>());
        var branches = new string[bodies.Length];
        foreach (var (bug, text) in variants)
        {
            var variant = Parse(text);
            var added = MembersOf(variant).Where(member => !known.Contains(NameOf(member))).ToArray();
            additions.AddRange(added.Select(member => AdditionTo(root, member)));
            var (patchedOutline, patched) = Split(variant.RemoveNodes(added, SyntaxRemoveOptions.KeepNoTrivia)!);
            if (patchedOutline != outline)
                throw new InvalidDataException($"{bug} may change only the bodies of members, and add new members");
            foreach (var at in Enumerable.Range(0, bodies.Length).Where(at => patched[at].Block != bodies[at].Block))
                branches[at] += $"if ({BugSwitch.Condition(bug)}) {patched[at].Block} else ";
        }
        var changes = bodies.Zip(branches).Where(each => each.Second is not null).Select(each => new TextChange(
            each.First.Span,
            each.First.IsGetter
                ? $"{{ get {{ {each.Second}{each.First.Block} }} }}" : $"{{ {each.Second}{each.First.Block} }}"));
        return SourceText.From(original).WithChanges(changes.Concat(additions)).ToString();
    }

    private static SyntaxNode Parse(string text) =>
        CSharpSyntaxTree.ParseText(text, new CSharpParseOptions(LanguageVersion.Preview)).GetRoot();

    private static IEnumerable<SyntaxNode> MembersOf(SyntaxNode root) =>
        root.DescendantNodes().Where(node => node is MethodDeclarationSyntax or PropertyDeclarationSyntax);

    private static string NameOf(SyntaxNode declaration) =>
        declaration.ChildTokens().First(token => token.IsKind(SyntaxKind.IdentifierToken)).Text;

    private static TextChange AdditionTo(SyntaxNode root, SyntaxNode member)
    {
        var type = root.DescendantNodes().OfType<TypeDeclarationSyntax>()
            .First(each => NameOf(each) == NameOf(member.Parent!));
        return new TextChange(new TextSpan(type.CloseBraceToken.SpanStart, 0), $"{member} ");
    }

    /// <summary>Separates the bodies of a file from the tokens around them.</summary>
    private static (string Outline, Body[] Bodies) Split(SyntaxNode root)
    {
        Body[] bodies = [.. root.DescendantNodes().Select(BodyOf).OfType<Body>()];
        var outline = root.DescendantTokens().Where(token => !bodies.Any(body => body.Span.Contains(token.Span)));
        return (string.Join(' ', outline), bodies);
    }

    private static Body? BodyOf(SyntaxNode node) => node switch
    {
        BlockSyntax { Parent: BaseMethodDeclarationSyntax or AccessorDeclarationSyntax } =>
            new(node.Span, node.ToString(), IsGetter: false),
        ArrowExpressionClauseSyntax { Parent: MemberDeclarationSyntax or AccessorDeclarationSyntax } arrow => new(
            TextSpan.FromBounds(arrow.SpanStart, arrow.Parent!.Span.End),
            $"{{ {(Returns(arrow) ? "return " : "")}{arrow.Expression}; }}",
            IsGetter: arrow.Parent is BasePropertyDeclarationSyntax),
        _ => null,
    };

    private static bool Returns(ArrowExpressionClauseSyntax arrow) =>
        arrow.Expression is not ThrowExpressionSyntax && arrow.Parent switch
        {
            MethodDeclarationSyntax method when method.Modifiers.Any(SyntaxKind.AsyncKeyword) =>
                method.ReturnType is GenericNameSyntax,
            MethodDeclarationSyntax method => method.ReturnType.ToString() != "void",
            AccessorDeclarationSyntax accessor => accessor.IsKind(SyntaxKind.GetAccessorDeclaration),
            var other => other is not ConstructorDeclarationSyntax,
        };

    /// <summary><paramref name="IsGetter"/> marks a property that consists of one expression.</summary>
    private sealed record Body(TextSpan Span, string Block, bool IsGetter);
}
