using System.Diagnostics;
using ShardStore.Tests;

namespace ShardStore.Simulation.Mutation;

/// <summary>Activates the planted bugs one at a time, to show that the tests detect each of them.</summary>
public sealed class BugHunt(SimulationArguments options)
{
    private const int FailureColumns = 100;

    /// <summary>Returns 0 if no bug was missed, 1 if one was, and 2 for an unknown name.</summary>
    public static int Run(SimulationArguments options, string[] arguments)
    {
        var names = options.Bug.Split(',');
        var isAll = options.Bug is "all" or "ci" or "build" or "list";
        if (!isAll && names.FirstOrDefault(name => PlantedBug.All.All(bug => bug.Name != name)) is { } unknown)
        {
            Console.Error.WriteLine($"--bug {unknown}: no such bug; --bug list names them, --bug all runs them");
            return 2;
        }
        PlantedBug[] bugs = [.. PlantedBug.All.Where(bug => isAll || names.Contains(bug.Name))];
        if (options.Bug == "list")
        {
            foreach (var bug in bugs)
                Console.WriteLine($"{bug.Name,-30} {string.Join(',', bug.Cases),-10} {bug.Story}");
            return 0;
        }
        if (BugSwitch.IsPresent)
            return new BugHunt(options).FindAll(bugs) ? 0 : 1;
        PlantedBuild.Update();
        if (options.Bug == "build")
            return 0;
        using var planted = Process.Start("dotnet", [PlantedBuild.CopyOf("Simulation"), .. arguments]);
        planted.WaitForExit();
        return planted.ExitCode;
    }

    private bool FindAll(PlantedBug[] bugs)
    {
        var left = bugs.Where(bug => !Report(bug, bug.Test is { } test ? RunTest(bug, test) : RunKnownSeed(bug)))
            .ToArray();
        // Most changes to a node alter the course of every seed.
        var missed = left.Where(bug => bug.Seed is null || !Report(bug, Search(bug))).ToArray();
        foreach (var bug in missed)
            Console.WriteLine($"{bug.Name,-30} NOT FOUND");
        Console.WriteLine($"{bugs.Length - missed.Length} of {bugs.Length} planted bugs were found");
        return missed.Length == 0;
    }

    private static bool Report(PlantedBug bug, string? finding)
    {
        if (finding?.Split('\n')[0] is { } line)
            Console.WriteLine($"{bug.Name,-30} {line[..Math.Min(line.Length, FailureColumns)]}");
        return finding is not null;
    }

    private static string? RunTest(PlantedBug bug, (string Project, string Name) test)
    {
        // `dotnet test` would start three processes, and discover all tests twice. PGO would slow so short a run down.
        var (_, output) = Command.Run(
            DocPages.Root, TimeSpan.FromMinutes(30), "env", $"{BugSwitch.Variable}={bug.Name}", "DOTNET_TieredPGO=0",
            "dotnet", PlantedBuild.CopyOf(test.Project), "-method", $"*{test.Name}*", "-stopOnFail", "-noColor");
        return output.Split('\n').Select(line => line.Trim()).FirstOrDefault(line =>
            line.StartsWith("ShardStore.", StringComparison.Ordinal)
            && line.EndsWith(" [FAIL]", StringComparison.Ordinal));
    }

    private static string? RunKnownSeed(PlantedBug bug)
    {
        BugSwitch.Select(bug);
        return bug.Run(bug.Seed!.Value).Failure is { } failure ? $"seed {bug.Seed}: {failure}" : null;
    }

    /// <summary>Outside CI, this records the seed that it finds in the patch.</summary>
    private string? Search(PlantedBug bug)
    {
        BugSwitch.Select(bug);
        var found = Enumerable.Range(options.First, options.Seeds).Chunk(options.Threads)
            .SelectMany(seeds => seeds.AsParallel().AsOrdered().Select(bug.Run))
            .FirstOrDefault(run => run.Failure is not null);
        if (found is null)
            return null;
        BugSwitch.Select(null);
        if (bug.Run(found.Seed) is { Failure: not null } clean)
            throw new InvalidOperationException($"a seed fails without any planted bug: {clean.Report}");
        if (options.Bug != "ci")
            bug.RecordSeed(found.Seed);
        return $"new seed {found.Seed}: {found.Failure}";
    }
}
