using System.Collections.Immutable;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Coordination.Transactions;

/// <summary>Adds up the <see cref="JointUseMeter"/> of all nodes that answer. On the first loop.
/// <code>reply: (shard:4 shard:4 rate:float32)*</code></summary>
internal static class JointUseQuery
{
    private static readonly Question<Empty, Row[]> s_uses =
        new(ControlKind.JointUses, Formats.NoRequest, Formats.Rows<Row>());

    public static void Serve(QuestionExchange questions, Func<JointUse[]> read) => questions.Serve(
        s_uses, _ => Array.ConvertAll(read(), use => new Row(use.One.Value, use.Other.Value, (float)use.PerSecond)));

    public static void Ask(QuestionExchange questions, ShardMap map, Action<ImmutableArray<JointUse>> done)
    {
        questions.Gather(map.Nodes.Select(node => node.Number), s_uses, default, answers =>
        {
            var sums = new Dictionary<(int One, int Other), double>();
            foreach (var (one, other, rate) in answers.SelectMany(each => each.Answer.Value ?? []))
                sums[(one, other)] = sums.GetValueOrDefault((one, other)) + rate;
            done([.. sums.Select(sum => new JointUse(new(sum.Key.One), new(sum.Key.Other), sum.Value))]);
        });
    }

    private readonly record struct Row(int One, int Other, float PerSecond);
}
