using System.Text.RegularExpressions;
using ShardStore.Tests;

namespace ShardStore.Simulation.Mutation;

/// <summary>A known bug, as a patch in PlantedBugs. Its first line has the numbers of its cases in cases.txt, its
/// second line says what finds it, and the text before the diff says what breaks.</summary>
public sealed partial record PlantedBug(string Name, string Path, IReadOnlyList<int> Cases, string Story)
{
    private const string CasesLabel = "Cases:";
    private const string FoundByLabel = "Found by: ";

    public static IReadOnlyList<PlantedBug> All { get; } =
    [
        .. Directory.GetFiles($"{DocPages.Root}/tests/Simulation/PlantedBugs", "*.patch")
            .Order(StringComparer.Ordinal).Select(Read),
    ];

    /// <summary>The seed that found the bug when it was last recorded. Null if a test finds it.</summary>
    public int? Seed { get; private init; }

    /// <summary>The seed needs the jobs of the controller.</summary>
    public bool WithJobs { get; private init; }

    /// <summary>A folder in tests, and part of the name of a test in it that the bug makes fail.</summary>
    public (string Project, string Name)? Test { get; private init; }

    /// <summary>The files that the diff touches, relative to the repository.</summary>
    public IEnumerable<string> Touched => File.ReadLines(Path)
        .Where(line => line.StartsWith("--- a/", StringComparison.Ordinal))
        .Select(line => line["--- a/".Length..].Trim());

    /// <summary>Returns the text of each touched file with the bug in it.</summary>
    public Dictionary<string, string> Apply()
    {
        var folder = Directory.CreateTempSubdirectory("shardstore-planted-");
        try
        {
            var copies = Touched.ToDictionary(file => file, file => new FileInfo($"{folder.FullName}/{file}"));
            foreach (var (file, copy) in copies)
            {
                copy.Directory!.Create();
                File.Copy($"{DocPages.Root}/{file}", copy.FullName);
            }
            var (exit, output) = Command.Run(
                folder.FullName, TimeSpan.FromMinutes(10), OutsidePrograms.Git, "apply", Path);
            return exit == 0
                ? copies.ToDictionary(each => each.Key, each => File.ReadAllText(each.Value.FullName))
                : throw new InvalidDataException($"{Name} no longer applies to the sources: {output.Trim()}");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    public RunResult Run(int seed) => Simulator.Run(new RunPlan(seed) { WithJobs = WithJobs });

    public void RecordSeed(int seed) => File.WriteAllText(
        Path, FoundBy().Replace(File.ReadAllText(Path), $"{FoundByLabel}seed {seed}{(WithJobs ? " --jobs" : "")}", 1));

    private static PlantedBug Read(string path)
    {
        var head = File.ReadLines(path).TakeWhile(line => !line.StartsWith("--- ", StringComparison.Ordinal)).ToArray();
        if (head.Length < 3 || !head[0].StartsWith(CasesLabel, StringComparison.Ordinal)
            || FoundBy().Match(head[1]) is not { Success: true, Groups: var by })
        {
            throw new InvalidDataException(
                $"{path} must begin with '{CasesLabel} NUMBERS', then '{FoundByLabel}seed NUMBER [--jobs]' or "
                + $"'{FoundByLabel}test PROJECT NAME', and then say what breaks");
        }
        var cases = Number().Matches(head[0]).Select(match => int.Parse(match.Value)).ToArray();
        var story = string.Join(' ', head.Skip(2).Select(line => line.Trim()).Where(line => line.Length > 0));
        return new PlantedBug(System.IO.Path.GetFileNameWithoutExtension(path), path, cases, story)
        {
            Seed = by["seed"].Success ? int.Parse(by["seed"].Value) : null,
            WithJobs = by["jobs"].Success,
            Test = by["project"].Success ? (by["project"].Value, by["name"].Value) : null,
        };
    }

    [GeneratedRegex(@"\d+")]
    private static partial Regex Number();

    [GeneratedRegex(
        $@"^{FoundByLabel}(seed (?<seed>\d+)(?<jobs> --jobs)?|test (?<project>\S+) (?<name>\S+))$",
        RegexOptions.Multiline)]
    private static partial Regex FoundBy();
}
