namespace ShardStore.Tests;

/// <summary>A test that needs a Docker engine with Compose; says why it is skipped where there is none.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class DockerFactAttribute : FactAttribute
{
    private static readonly Lazy<string?> Missing = new(FindMissing);

    /// <param name="programs">What else the test needs.</param>
    public DockerFactAttribute(params string[] programs) => Skip = Missing.Value ?? OutsidePrograms.Missing(programs);

    /// <summary>The test measures time, and runs only with the soak runs.</summary>
    public bool IsSoak
    {
        get;
        set => (field, Skip) = (value, Skip ?? (value ? LongTests.SoakUnasked : null));
    }

    private static string? FindMissing()
    {
        var engine = Docker("info", "--format", "{{.ServerVersion}}");
        if (engine is not { ExitCode: 0 })
            return "no Docker engine answers; start one or set DOCKER_HOST";
        var compose = Docker("compose", "version");
        return compose is { ExitCode: 0 } ? null : "docker has no compose plugin";
    }

    private static ProgramRun? Docker(params string[] args) =>
        ProgramRun.TryRun(OutsidePrograms.Docker, TimeSpan.FromSeconds(10), ProgramRun.NoVariables, args);
}
