using System.Security.Cryptography;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Docker;

/// <summary>The other Docker tests replace the Dockerfile's build stage. That stage compiles the whole program, so it
/// runs again only after a change to a file that controls the build.</summary>
[Collection(MeasuringCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class BuildStageTests
{
    private static readonly string[] s_controls =
        ["Dockerfile", ".dockerignore", "global.json", "Directory.Build.props", "Directory.Packages.props"];

    [DockerFact]
    public void The_Dockerfile_builds_a_program_that_runs()
    {
        var image = $"shardstore-build-stage:{Fingerprint()}";
        if (Docker("image", "inspect", image).ExitCode != 0)
        {
            var build = Docker("build", "--network", "host", "--build-arg", "PRECOMPILE=false", "-t", image, ".");
            Assert.True(build.ExitCode == 0, build.Output);
        }
        var version = Docker("run", "--rm", "--network", "none", image, "--version");
        Assert.Equal(typeof(Cli.Hosts).Assembly.GetName().Version!.ToString(3), version.Output.Trim());
    }

    private static ProgramRun Docker(params string[] arguments) =>
        ProgramRun.TryRun("docker", TimeSpan.FromMinutes(10), ProgramRun.NoVariables, arguments)
        ?? throw new TimeoutException($"docker {string.Join(' ', arguments)} did not finish");

    private static string Fingerprint()
    {
        var sources = Path.Combine(DocPages.Root, "src");
        var projects = Directory.GetDirectories(sources).SelectMany(folder => Directory.GetFiles(folder, "*.csproj"));
        var files = s_controls.Select(name => Path.Combine(DocPages.Root, name))
            .Concat(Directory.GetFiles(sources)).Concat(projects).Order(StringComparer.Ordinal);
        return Convert.ToHexStringLower(SHA256.HashData([.. files.SelectMany(File.ReadAllBytes)]))[..16];
    }
}
