using System.Collections.Immutable;
using System.Numerics.Tensors;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Adds up the <see cref="SlotHistory"/> of all nodes, because a shard's leader changes and its followers may
/// serve reads. A node that does not answer is left out. On the first loop.</summary>
public sealed class SlotLoadQuery(MetaGroup meta, QuestionExchange questions)
{
    internal static Question<ShardRange[], float[]> LoadByHour { get; } = Loads(ControlKind.LoadByHour);

    private static Question<ShardRange[], float[]> LoadBySlot { get; } = Loads(ControlKind.LoadBySlot);

    private static Question<ShardRange[], SlotRate[]> RecentRates { get; } = new(
        ControlKind.RecentSlotRates, new(_ => new(), _ => []), Formats.Rows<SlotRate>());

    public static void Serve(QuestionExchange questions, SlotHistory history)
    {
        questions.Serve(LoadBySlot, ranges => Read(ranges, history.BySlot));
        questions.Serve(LoadByHour, ranges => Read(ranges, history.ByHour));
        questions.Serve(RecentRates, _ => history.TakeRecent());
    }

    /// <summary>What each node has served since it was last asked. Only the controller may ask, and only once
    /// <see cref="Features.SlotHistory"/> is enabled.</summary>
    public void Recent(Action<IEnumerable<SlotRate>> done) => questions.Gather(
        meta.State.Nodes.Keys, RecentRates, [], answers => done(answers.SelectMany(each => each.Answer.Value ?? [])));

    /// <summary>The relative load of each slot of a shard, all zeros if it has had no requests.</summary>
    public void BySlot(ShardRange shard, Action<float[]> done) =>
        Sum(LoadBySlot, [shard], shard.LastSlot - shard.FirstSlot + 1, done);

    /// <summary>Each range's share of the requests to all of them, in each hour. Hours without requests take the mean
    /// share, or the share of the slots.</summary>
    public void SharesByHour(ImmutableArray<ShardRange> ranges, Action<ImmutableArray<float>[]> done) =>
        Sum(LoadByHour, ranges, ranges.Length * SlotHistory.Hours, loads => done(SharesOf(ranges, loads)));

    internal static float[] Read(ShardRange[] ranges, Func<ShardRange, float[]> read) =>
        [.. ranges.Take(ReshardRules.ChildrenMax)
            .Where(range => range.FirstSlot >= 0 && range.Holds(range.LastSlot) && range.LastSlot < ShardMap.SlotCount)
            .SelectMany(read)];

    internal static float[] Sum(IEnumerable<float[]?> loads, int length)
    {
        var sums = new float[length];
        foreach (var load in loads.Where(load => load?.Length == length))
            TensorPrimitives.Add<float>(sums, load, sums);
        return sums;
    }

    internal static ImmutableArray<float>[] SharesOf(ImmutableArray<ShardRange> ranges, float[] loads)
    {
        var rows = loads.Chunk(SlotHistory.Hours).ToArray();
        var (total, slots) = (loads.Sum(), ranges[^1].LastSlot - ranges[0].FirstSlot + 1f);
        return [.. ranges.Zip(rows, (range, row) => SharesOf(
            row, rows, total > 0 ? row.Sum() / total : (range.LastSlot - range.FirstSlot + 1) / slots))];
    }

    private static ImmutableArray<float> SharesOf(float[] row, float[][] rows, float usual) =>
        [.. row.Select((load, hour) => rows.Sum(each => each[hour]) is > 0 and var all ? load / all : usual)];

    private static Question<ShardRange[], float[]> Loads(ControlKind kind) =>
        new(kind, new(ranges => new() { Ranges = ranges }, wire => wire.Ranges ?? []), Formats.Rows<float>());

    private void Sum(
        Question<ShardRange[], float[]> question, ImmutableArray<ShardRange> ranges, int length, Action<float[]> done)
        => questions.Gather(meta.State.Nodes.Keys, question, [.. ranges], answers =>
            done(Sum(answers.Select(each => each.Answer.Value), length)));
}
