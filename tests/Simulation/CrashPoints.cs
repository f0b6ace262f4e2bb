using System.Diagnostics;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation;

/// <summary>A calm run with moves, checkpoints and their transfer, again and again: each time a process dies in another
/// of its disk operations, before, inside or after it. Whatever was acknowledged must be there at the end.</summary>
public sealed class CrashPoints
{
    private static readonly CutMoment[] Moments = Enum.GetValues<CutMoment>();
    private readonly SortedDictionary<string, int> _existing = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, int> _tried = new(StringComparer.Ordinal);
    private readonly List<(DiskCut Cut, string Kind)> _points = [];
    private readonly HashSet<string> _stages = [];
    private readonly bool _withReshards;
    private readonly bool _isEncrypted;

    private CrashPoints(int seed, bool withReshards, bool isEncrypted) =>
        (Seed, _withReshards, _isEncrypted) = (seed, withReshards, isEncrypted);

    /// <summary>What the run without a death must have seen.</summary>
    private static readonly string[] Needed =
        ["checkpoints", "snapshots installed", "replica moves done", "leader transfers done", "log bytes moved"];

    /// <summary>The same for a run that splits and merges shards.</summary>
    private static readonly string[] NeededOfReshards = ["splits done", "merges done"];

    /// <summary>A split has three stages, and a merge has a fourth in which its shards move to the same nodes.
    /// </summary>
    private const int ReshardStages = 7;
    private const int SeedsMax = 200;
    private const long ScriptMicros = 2_500_000;

    public int Seed { get; }

    public int Existing => _points.Count;

    public int Tried => _tried.Values.Sum();

    /// <summary>Points by kind of operation and moment.</summary>
    public IEnumerable<string> Table => _existing.Select(kind =>
        $"{_tried.GetValueOrDefault(kind.Key),6} of {kind.Value,6} {kind.Key}");

    public List<string> Failures { get; } = [];

    /// <summary>All points of the first seed from <paramref name="first"/> whose run has all that is needed. That run
    /// must be clean.</summary>
    public static CrashPoints From(int first, bool withReshards = false, bool isEncrypted = false)
    {
        var needed = withReshards ? NeededOfReshards : Needed;
        for (var seed = first; seed < first + SeedsMax; seed++)
        {
            var found = new CrashPoints(seed, withReshards, isEncrypted);
            var script = Simulator.Run(found.PlanOf(null) with { OnDiskOperation = found.Note });
            if (script.Failure is not null)
                found.Failures.Add(script.Report);
            var hasAllStages = !withReshards || found._stages.Count == ReshardStages;
            if (script.Failure is not null || (hasAllStages && needed.All(name => script.Counters[name] > 0)))
                return found;
        }
        throw new InvalidOperationException(
            $"no run of seeds {first} to {first + SeedsMax - 1} has {string.Join(", ", needed)}");
    }

    /// <summary>On demand: all of them, or as many as --minutes allows.</summary>
    public static int Run(SimulationArguments options)
    {
        var clock = Stopwatch.StartNew();
        var points = From(options.First, options.Reshards, new RunPlan(options.First).IsEncrypted);
        Console.WriteLine($"{points.Existing} crash points in the run of seed {points.Seed}");
        points.Try(1, options.Threads, options.Minutes);
        foreach (var line in points.Table)
            Console.WriteLine(line);
        foreach (var failure in points.Failures)
            Console.WriteLine(failure);
        Console.WriteLine($"crash points: {points.Tried} tried of {points.Existing}, {points.Failures.Count} failed, "
            + $"{clock.Elapsed.TotalSeconds:F0} s");
        return points.Failures.Count == 0 ? 0 : 1;
    }

    /// <summary>Tries each <paramref name="every"/>-th point. The kinds take turns, in case time runs out.
    /// </summary>
    public void Try(int every, int threads, double minutes = double.MaxValue)
    {
        var clock = Stopwatch.StartNew();
        var chosen = _points.Where((_, at) => at % every == 0).GroupBy(point => point.Kind)
            .SelectMany(kind => kind.Index()).OrderBy(turn => turn.Index).Select(turn => turn.Item);
        var ended = chosen.AsParallel().AsOrdered().WithDegreeOfParallelism(threads)
            .Where(_ => clock.Elapsed.TotalMinutes < minutes)
            .Select(point => (point.Kind, point.Cut, Run: Simulator.Run(PlanOf(point.Cut))));
        foreach (var (kind, cut, run) in ended)
        {
            var failure = run.Failure;
            if (failure is null && !run.Counters.All.Keys.Any(HasDied))
                failure = "the process did not die there: the run before it was another one";
            _tried[kind] = _tried.GetValueOrDefault(kind) + 1;
            if (failure is not null)
                Failures.Add($"{cut} ({kind}): {failure}");
        }
    }

    private static bool HasDied(string counted) => counted.StartsWith("died in", StringComparison.Ordinal);

    private void Note(SimulatedNode node, int number, string operation)
    {
        if (node.Core?.Meta.State.Reshards.Active is { } reshard)
        {
            _stages.Add($"{reshard.Kind} {reshard.Stage}");
            operation = $"{reshard.Kind} {reshard.Stage}: {operation}";
        }
        foreach (var moment in Moments)
        {
            var kind = $"{operation}, {moment.ToString().ToLowerInvariant()}";
            _points.Add((new DiskCut(node.Number, number, moment), kind));
            _existing[kind] = _existing.GetValueOrDefault(kind) + 1;
        }
    }

    private RunPlan PlanOf(DiskCut? cut) => new(Seed)
    {
        WithFaults = false,
        WithReshards = _withReshards,
        IsEncrypted = _isEncrypted,
        SafetyMicros = ScriptMicros,
        Cut = cut,
    };
}
