using System.Globalization;
using System.Text;
using ShardStore.Balancer;
using ShardStore.Cli.Tools.Demo;

namespace ShardStore.Scenarios.Balancing;

/// <summary>What all balancers of a round replay: the demo's script, in proportion to what the nodes may use. Time runs
/// from the beginning of the load: the lead-in (the programs compile, the history is imported), the warm-up (capacity
/// is limited, and the balancer may act), and the replay of the overload. The script's shards are the series.</summary>
/// <param name="Script">The window of the trace, laid over the shards.</param>
/// <param name="Cost">Cores of a node without demand, and of a request to a shard that it leads.</param>
/// <param name="CapacityCores">Of each node.</param>
internal sealed record ComparePlan(DemoScript Script, NodeCost Cost, double CapacityCores)
{
    /// <summary>Unit: steps.</summary>
    public const int LeadInSteps = 4;

    /// <summary>What the cluster is told of the time before: a week of five minutes. What is older weighs little, and
    /// every node pays for reading it.</summary>
    public const int HistoryStepsMax = 2016;

    public double LeadInSeconds => LeadInSteps * Script.StepSeconds;

    /// <summary>When the replay begins.</summary>
    public double ReplayAt => LeadInSeconds + Script.WarmUpSeconds;

    public double Seconds => ReplayAt + Script.ReplaySeconds;

    /// <summary>Requests to a shard. Unit: per second.</summary>
    public double RateAt(int shard, double seconds) => Script.RateAt(shard, seconds - LeadInSeconds);

    /// <summary>CPU of a node if nothing moved, as a share of its capacity: by the line that was calibrated.</summary>
    public double UnmovedShare(int node, double seconds) =>
        Cost.Share(Script.NodeRateAt(node, seconds - LeadInSeconds)) / CapacityCores;

    /// <summary>Of all nodes together; no move changes it.</summary>
    public double MeanShare(double seconds) =>
        Enumerable.Range(1, Script.Nodes).Average(node => UnmovedShare(node, seconds));

    /// <summary>Of the largest shard, if a node led nothing else.</summary>
    public double LargestShardShare(double seconds) => Enumerable.Range(1, Script.Shards)
        .Max(shard => Cost.Share(RateAt(shard, seconds))) / CapacityCores;

    /// <summary>The hot node's highest, if nothing moved.</summary>
    public double PeakShare => ReplaySeconds().Max(second => UnmovedShare(Script.HotNode, second));

    /// <summary>What a request costs differs by a tenth from one minute to the next here: who is asked for just what it
    /// has may not be full at all. Made days have one large shard, which alone must leave room, and go no further.
    /// </summary>
    public double FullShare => Script.IsWide ? 1.1 : 1;

    /// <summary>The longest time in a row in which the hot node would be full if nothing moved.</summary>
    public Overload Overload
    {
        get
        {
            var (longest, present) = (default(Overload), default(Overload));
            foreach (var second in ReplaySeconds())
            {
                present = UnmovedShare(Script.HotNode, second) <= FullShare ? default
                    : present.Seconds == 0 ? new Overload((int)(second - ReplayAt), 1)
                    : present with { Seconds = present.Seconds + 1 };
                longest = present.Seconds > longest.Seconds ? present : longest;
            }
            return longest;
        }
    }

    /// <summary>All that comes before a load that begins at <paramref name="beganUnixMs"/>, a boundary of steps, as
    /// `ctl series import` takes it. The series are dealt out to the cluster's shards in turn.</summary>
    public string HistoryText(long beganUnixMs, int shards)
    {
        var first = Script.FirstPoint - LeadInSteps;
        var points = Math.Min(first, HistoryStepsMax);
        var beganStep = beganUnixMs / (Script.StepSeconds * 1000L);
        var text = new StringBuilder("timestamp");
        for (var shard = 1; shard <= shards; shard++)
            text.Append(CultureInfo.InvariantCulture, $",s{shard}");
        for (var back = points; back >= 1; back--)
        {
            text.Append(CultureInfo.InvariantCulture, $"\n{(beganStep - back) * Script.StepSeconds}");
            foreach (var series in Enumerable.Range(1, Script.Shards).GroupBy(each => (each - 1) % shards))
            {
                var rate = series.Sum(each => Script.RateOf(each, first - back));
                text.Append(CultureInfo.InvariantCulture, $",{rate:0.####}");
            }
        }
        return text.Append('\n').ToString();
    }

    /// <summary>The slots of a series, which lie within its shard.</summary>
    public (int First, int Last) SlotsOf(int series, int shards) =>
        RangeDemand.Part(((series - 1) % shards * (Script.Shards / shards)) + ((series - 1) / shards), Script.Shards);

    public override string ToString()
    {
        var overload = Overload is { Seconds: > 0 } full ? $"; full from {full.AtS} s for {full.Seconds} s" : "";
        return $"{Script.Shards} series, points {Script.Window.First} to "
            + $"{Script.Window.First + Script.Window.Steps - 1}, hot s{Script.HotShard} on "
            + FormattableString.Invariant($"n{Script.HotNode}: unmoved from ")
            + FormattableString.Invariant($"{UnmovedShare(Script.HotNode, ReplayAt):P0} ")
            + FormattableString.Invariant($"to {PeakShare:P0} of its capacity{overload}");
    }

    /// <summary>Middles of the seconds that count.</summary>
    public IEnumerable<double> ReplaySeconds() =>
        Enumerable.Range(0, (int)Script.ReplaySeconds).Select(second => ReplayAt + second + 0.5);
}

/// <summary>A time without capacity. Units: seconds of the replay, and seconds.</summary>
internal readonly record struct Overload(int AtS, int Seconds);
