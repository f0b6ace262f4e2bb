using ShardStore.Tests;

namespace ShardStore.Simulation.Mutation;

/// <summary>The libraries with all bugs in them. They stay in artifacts/planted, so later builds are incremental.
/// </summary>
public static class PlantedBuild
{
    private const string Output = "bin/Release/net11.0";
    private static readonly string s_folder = $"{DocPages.Root}/artifacts/planted";

    private static readonly string[] s_projects =
        [.. PlantedBug.All.SelectMany(bug => bug.Touched).Select(file => string.Join('/', file.Split('/')[..2]))
            .Distinct()];

    public static IEnumerable<string> Libraries => s_projects.Select(LibraryOf);

    public static void Update()
    {
        var files = Directory.GetFiles(DocPages.Root, "Directory.*.props")
            .Concat(((string[])["src", "models", "tests/MemoryStore"]).SelectMany(SourcesIn))
            .ToDictionary(path => Path.GetRelativePath(DocPages.Root, path), File.ReadAllBytes);
        var switches = s_projects.Select(project => KeyValuePair.Create($"{project}/Planted.cs", BugSwitch.Source));
        foreach (var (file, text) in BugWeaver.Weave(PlantedBug.All).Concat(switches))
            files[file] = System.Text.Encoding.UTF8.GetBytes(text);
        Mirror(files, $"{s_folder}/sources");
        foreach (var project in (string[])["src/Node", "tests/MemoryStore"])
        {
            var (exit, output) = Command.Run(
                $"{s_folder}/sources", TimeSpan.FromMinutes(30), "dotnet", "build", project, "-c", "Release", "-v", "q",
                "-nologo", "-nodeReuse:false", "-p:RunAnalyzers=false", "-p:TreatWarningsAsErrors=false",
                "-p:WarningLevel=0", "-p:Features=run-nullable-analysis=never", "-p:NuGetAudit=false");
            if (exit != 0)
                throw new InvalidOperationException($"the sources do not compile with the bugs in them:\n{output}");
        }
    }

    /// <summary>Copies the built project from a folder in tests, replaces its libraries by those with the bugs, and
    /// returns the path of its assembly.</summary>
    public static string CopyOf(string testProject)
    {
        var (project, copy) = ($"{DocPages.Root}/tests/{testProject}", $"{s_folder}/{testProject}");
        var built = $"{project}/{Output}";
        if (!Directory.Exists(built))
            throw new InvalidOperationException($"tests/{testProject} is not built; run ./test first");
        var files = Directory.GetFiles(built, "*", SearchOption.AllDirectories)
            .ToDictionary(path => Path.GetRelativePath(built, path), File.ReadAllBytes);
        foreach (var each in s_projects.Where(each => files.ContainsKey($"{LibraryOf(each)}.dll")))
        {
            var library = $"{LibraryOf(each)}.dll";
            files[library] = File.ReadAllBytes($"{s_folder}/sources/{each}/{Output}/{library}");
        }
        Mirror(files, copy);
        var name = Path.GetFileNameWithoutExtension(Directory.GetFiles(project, "*.csproj")[0]);
        return $"{copy}/{name}.dll";
    }

    private static string LibraryOf(string project) => $"ShardStore.{Path.GetFileName(project)}";

    private static IEnumerable<string> SourcesIn(string folder)
    {
        var path = Path.Combine(DocPages.Root, folder);
        return Directory.GetDirectories(path).Where(inner => Path.GetFileName(inner) is not ("bin" or "obj"))
            .SelectMany(SourcesIn).Concat(Directory.GetFiles(path));
    }

    /// <summary>Leaves unchanged files alone, because the build compares their times.</summary>
    private static void Mirror(Dictionary<string, byte[]> files, string target)
    {
        Directory.CreateDirectory(target);
        foreach (var path in SourcesIn(target).Where(path => !files.ContainsKey(Path.GetRelativePath(target, path))))
            File.Delete(path);
        foreach (var (name, bytes) in files)
        {
            var file = new FileInfo(Path.Combine(target, name));
            file.Directory!.Create();
            if (!file.Exists || !File.ReadAllBytes(file.FullName).AsSpan().SequenceEqual(bytes))
                File.WriteAllBytes(file.FullName, bytes);
        }
    }
}
