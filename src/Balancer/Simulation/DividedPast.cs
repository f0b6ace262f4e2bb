using System.Collections;

namespace ShardStore.Balancer.Simulation;

/// <summary>The history of every shard that a lane has had: a piece has its root's history times its share. It is
/// computed when it is read, which the tuning agent does only once a day.</summary>
internal sealed class DividedPast(IReadOnlyList<SeriesView> roots, IReadOnlyList<SimulatedSlots> shards)
    : IReadOnlyList<SeriesView>
{
    public int Count => roots.Count == 0 ? 0 : shards.Count;

    public SeriesView this[int index] => index < roots.Count ? roots[index] : Piece(index);

    public IEnumerator<SeriesView> GetEnumerator() =>
        Enumerable.Range(0, Count).Select(shard => this[shard]).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private SeriesView Piece(int shard)
    {
        var root = roots[shards[shard].Root];
        var values = root.History.Values;
        var history = new LoadHistory(Math.Max(1, values.Length));
        for (var i = 0; i < values.Length; i++)
            history.TryAppend(root.History.LastStep - values.Length + 1 + i, shards[shard].Share * values[i]);
        return root with { Id = new SeriesId(shard + 1), History = history };
    }
}
