using ShardStore.Tests;
using static ShardStore.Tests.OutsidePrograms;

namespace ShardStore.Cluster.Tests.Support;

/// <summary>Finds programs on the PATH, or installs them from conda-forge into artifacts/tools.</summary>
internal static class CondaTools
{
    public static string? Missing(string program) =>
        (Find(program) ?? Find(Micromamba)) is null ? $"neither {program} nor micromamba is on the PATH" : null;

    /// <summary>Returns the path of the program. The other programs of the packages are in the same
    /// directory.</summary>
    public static async Task<string> InstallAsync(string program, params string[] packages)
    {
        var prefix = Path.Combine(ProgramRun.RepositoryRoot(), "artifacts", "tools", program);
        var path = Find(program) ?? Path.Combine(prefix, "bin", program);
        string[] create = ["create", "-y", "-q", "-p", prefix, "--override-channels", "-c", "conda-forge"];
        if (!File.Exists(path))
            (await ToolProcess.RunAsync(Micromamba, [.. create, .. packages])).Checked();
        return path;
    }
}

/// <summary>A long test that needs a program from conda-forge.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class CondaFactAttribute : FactAttribute
{
    public CondaFactAttribute(string program) => Skip = LongTests.Unasked ?? CondaTools.Missing(program);
}
