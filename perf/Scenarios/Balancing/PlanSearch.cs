using ShardStore.Cli.Files;
using ShardStore.Cli.Tools.Demo;

namespace ShardStore.Scenarios.Balancing;

/// <summary>
/// Draws the plans of the rounds: which column of the trace is which shard, and so which node leads it first, and which
/// part of the newer trace is replayed, each being as likely as any other. Drawn again until there is an
/// overload that lasts, and room for it elsewhere: who balances better plays no part in the choice.
/// </summary>
internal sealed class PlanSearch(CompareArguments asked, NodeCost cost)
{
    /// <summary>The hot node would be asked for that much at its peak, as a share of its capacity, or less: see the
    /// next two.</summary>
    public const double PeakShareMost = 1.25;

    /// <summary>All nodes together never are: fuller, and nobody could help. Nine tenths of the threshold, as in a
    /// simulation (<see cref="ClusterRules.PeakLoad"/>).</summary>
    public const double MeanShareMax = 0.9 * DemoPolicy.Threshold;

    /// <summary>The largest shard alone never is: no move makes it smaller.</summary>
    public const double LargestShareMax = DemoPolicy.Threshold;

    /// <summary>In a row the hot node would be asked for more than it has, as a part of the replay: a mere peak is over
    /// before anybody could act, and one that comes as the replay ends leaves nothing to count.</summary>
    public const double OverloadedPartLeast = 0.25;

    /// <summary>No node is when the replay begins: what was wrong from the start is not to be foreseen.</summary>
    public const double StartShareMax = 0.7;

    private const int DrawsMax = 200_000;
    private const int SeedsPerRound = 10_000;

    /// <summary>Parts of one made trace that are tried: another part is drawn faster than days are made.</summary>
    private const int DrawsATrace = 20;

    /// <summary>Demand on all shards beside one hot one, in parts of what the demo takes: else the hot shard alone
    /// would be its node's load.</summary>
    private const double MoreBackground = 1.1;

    public int Draws { get; init; } = DrawsMax;

    /// <exception cref="TraceFormatException">Nothing drawn fits; the text says why.</exception>
    public ComparePlan Find(TraceFile? trace, int round)
    {
        var random = new Random(asked.Seed + (SeedsPerRound * round));
        var misses = new Dictionary<string, int>();
        TraceFile? made = null;
        // Shifts of one series almost never rise together, so the shards that a node leads replay the same one.
        var tenants = trace?.Columns.Count == 1 ? asked.Nodes : asked.Series;
        trace = trace is null ? null : ShiftedTrace.Widen(trace);
        for (var draw = 0; draw < Draws; draw++)
        {
            string misfit;
            if (trace is null && draw % DrawsATrace == 0)
                made = GeneratedTrace.Build(random.Next());
            try
            {
                var plan = Scaled(ScriptOf(made ?? trace!.Summed(Draw(random, trace.Columns.Count, tenants)), random));
                if (Misfit(plan) is not { } found)
                    return plan;
                misfit = found;
            }
            catch (TraceFormatException unfit)
            {
                misfit = unfit.Message;
            }
            misses[misfit] = misses.GetValueOrDefault(misfit) + 1;
        }
        var reasons = misses.OrderByDescending(miss => miss.Value).Select(miss => $"{miss.Value}: {miss.Key}");
        throw new TraceFormatException($"none of {Draws} choices of {asked.Series} shards on {asked.Nodes} "
            + $"nodes makes an overload that moves could prevent: {string.Join("; ", reasons)}");
    }

    /// <summary>Why a plan would show nothing; null when it would.</summary>
    public static string? Misfit(ComparePlan plan)
    {
        if (plan.Overload.Seconds < OverloadedPartLeast * plan.Script.ReplaySeconds)
            return "no node would be overloaded for long";
        var start = plan.ReplayAt;
        return Enumerable.Range(1, plan.Script.Nodes).Any(node => plan.UnmovedShare(node, start) > StartShareMax)
            ? "a node would be overloaded from the start" : null;
    }

    /// <summary>A column each shard. Sums of several would hardly differ from each other.</summary>
    private int[][] Draw(Random random, int columns, int tenants)
    {
        var places = Enumerable.Range(0, columns).ToArray();
        random.Shuffle(places);
        return [.. places.Take(asked.Series).Select((_, shard) => new[] { places[shard % tenants] })];
    }

    private DemoScript ScriptOf(TraceFile trace, Random random)
    {
        var options = new DemoOptions
        {
            Nodes = asked.Nodes,
            Replicas = 3,
            Shards = trace.Columns.Count > 1 ? null : asked.Series,
            Seconds = asked.Seconds,
            Port = 0,
            AdminPort = 0,
            Json = false,
        };
        var steps = DemoScript.StepsOf(trace, options);
        var earliest = ReplayWindow.Earliest(
            trace.TimesS.Count, ComparePlan.LeadInSteps + DemoScript.WarmUpSteps + 1);
        if (trace.TimesS.Count - steps < earliest)
            throw new TraceFormatException($"trace has {trace.TimesS.Count} points, too few for a replay of {steps}");
        var first = random.Next(earliest, trace.TimesS.Count - steps + 1);
        var column = HottestColumn(trace, first, steps);
        return DemoScript.Of(trace, options, column, ReplayWindow.At(trace.Values[column], first, steps));
    }

    /// <summary>The largest column, at the highest point of any node, of the node that has it.</summary>
    private int HottestColumn(TraceFile trace, int first, int steps)
    {
        var (hottest, peak) = (0, 0.0);
        for (var point = first; point < first + steps; point++)
        {
            for (var node = 0; node < Math.Min(asked.Nodes, trace.Columns.Count); node++)
            {
                var (sum, largest) = (0.0, node);
                for (var column = node; column < trace.Columns.Count; column += asked.Nodes)
                {
                    sum += trace.Values[column][point];
                    largest = trace.Values[column][point] > trace.Values[largest][point] ? column : largest;
                }
                if (sum > peak)
                    (hottest, peak) = (largest, sum);
            }
        }
        return peak > 0 ? hottest : throw new TraceFormatException("nothing is asked for");
    }

    /// <summary>As much demand as all three limits allow.</summary>
    private ComparePlan Scaled(DemoScript script)
    {
        var plan = new ComparePlan(
            script with { Background = script.Background * MoreBackground }, cost, asked.CapacityCores);
        var factor = Math.Min(
            plan.ReplaySeconds().Min(second => FactorTo(PeakShareMost, plan.UnmovedShare(script.HotNode, second))),
            plan.ReplaySeconds().Min(second => Math.Min(
                FactorTo(MeanShareMax, plan.MeanShare(second)),
                FactorTo(LargestShareMax, plan.LargestShardShare(second)))));
        return plan with
        {
            Script = plan.Script with
            {
                Background = plan.Script.Background * factor,
                Scale = plan.Script.Scale * factor,
            },
        };
    }

    /// <summary>What demand must be multiplied with to make one share another.</summary>
    private double FactorTo(double wanted, double share)
    {
        var idle = cost.Idle / asked.CapacityCores;
        return share > idle ? Math.Max(0, wanted - idle) / (share - idle) : double.MaxValue;
    }
}
