using System.Runtime.InteropServices;

namespace ShardStore.Engine;

/// <summary>The positions that a path has matched, each as the child indexes from the root.</summary>
internal sealed class JsonMatches
{
    /// <summary>Each match takes its depth plus one.</summary>
    private const int IndexesMax = 4 << 20;
    private const int KeptIndexesMax = 16 << 10;

    private readonly List<int> _indexes = [];
    private readonly List<int> _starts = [];

    public int Count => _starts.Count;

    private Comparison<int> DocumentOrder => field ??= (left, right) => At(left).SequenceCompareTo(At(right));

    public ReadOnlySpan<int> this[int match] => At(_starts[match]);

    public void Add(ReadOnlySpan<int> position)
    {
        if (_indexes.Count + position.Length >= IndexesMax)
            throw JsonLimits.Exceeded($"the JSON path matches more than {Count} values; use a narrower path");
        _starts.Add(_indexes.Count);
        _indexes.Add(position.Length);
        _indexes.AddRange(position);
    }

    /// <summary>Puts the matches into reverse document order, in which changing one does not move the remaining ones.
    /// It drops duplicates, and optionally the matches inside other matches.</summary>
    public void OrderForChange(bool keepsNested)
    {
        if (Count < 2)
            return;
        _starts.Sort(DocumentOrder);
        var kept = 1;
        for (var i = 1; i < Count; i++)
        {
            if (!(keepsNested ? this[i].SequenceEqual(this[kept - 1]) : this[i].StartsWith(this[kept - 1])))
                _starts[kept++] = _starts[i];
        }
        CollectionsMarshal.SetCount(_starts, kept);
        _starts.Reverse();
    }

    public void Clear()
    {
        _indexes.Clear();
        _starts.Clear();
        if (_indexes.Capacity > KeptIndexesMax)
            _indexes.Capacity = _starts.Capacity = 0;
    }

    private ReadOnlySpan<int> At(int start) => CollectionsMarshal.AsSpan(_indexes).Slice(start + 1, _indexes[start]);
}
