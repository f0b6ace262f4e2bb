using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ShardStore.Extensions.Tests.Packages;

/// <summary>The C# in docs/sdk.md compiles as it stands there, with the names that every application has around it.
/// </summary>
public partial class DocumentedSamplesTests
{
    private const string Around = """
        using System;
        using System.Threading;
        using System.Threading.Tasks;
        using Microsoft.AspNetCore.Builder;
        using Microsoft.Extensions.DependencyInjection;
        using ShardStore.Client;
        {0}

        static class Sample
        {
            static readonly ShardStoreClient client = null!;
            static readonly WebApplicationBuilder builder = null!;

            static Task WriteInvoicesAsync(long fencingToken, CancellationToken stop) => Task.CompletedTask;

            static async Task RunAsync()
            {
                await Task.Yield();
        {1}
            }
        }
        """;

    /// <summary>All that these tests run with: .NET, ASP.NET Core and the packages' own.</summary>
    private static readonly PortableExecutableReference[] s_assemblies =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    [GeneratedRegex("^```csharp\n(.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex("^using [A-Za-z.]+;\n", RegexOptions.Multiline)]
    private static partial Regex Import();

    public static TheoryData<string> Samples => new(
        Block().Matches(File.ReadAllText(Repository.PathOf("docs", "sdk.md"))).Select(match => match.Groups[1].Value));

    [Fact]
    public void The_page_has_a_sample_for_each_subject() => Assert.Equal(7, Samples.Count);

    [Theory]
    [MemberData(nameof(Samples))]
    public void A_sample_compiles(string sample)
    {
        var imports = string.Concat(Import().Matches(sample).Select(match => match.Value));
        var source = Around.Replace("{0}", imports).Replace("{1}", Import().Replace(sample, ""));
        var compilation = CSharpCompilation.Create(
            "Sample", [CSharpSyntaxTree.ParseText(source)], s_assemblies,
            new CSharpCompilationOptions(
                OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        Assert.Empty(compilation.GetDiagnostics().Where(found => found.Severity >= DiagnosticSeverity.Error));
    }
}
