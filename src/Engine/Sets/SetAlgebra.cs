using ShardStore.Resp;

namespace ShardStore.Engine;

internal enum SetOperation
{
    Union,
    Intersection,
    Difference,
}

/// <summary>Enumerates the union, intersection or difference of sets or sorted sets in the order of their
/// <see cref="MemberKey"/>s. It holds one path of each input in memory, and nothing of the result.</summary>
internal sealed class SetAlgebra
{
    private const int PrefetchedRanksMin = 256;
    private const int PrefetchedRanksMax = 1 << 16;

    private readonly SetOperation _operation;
    private readonly Input[] _given;
    private readonly Input[] _inputs;

    // For a union, the inputs by their next key. The one that has supplied the current key is taken out.
    private readonly PriorityQueue<int, int> _queue;
    private int _current;

    // In a transaction across shards, the pages for the first input's members below this rank have been fetched.
    private readonly FetchedRecords? _fetched;
    private long _prefetchedEnd;

    public SetAlgebra(ReadContext context, ArgumentList keys, SetOperation operation, bool allowsSorted = false)
    {
        (_operation, _given) = (operation, new Input[keys.Count]);
        for (var i = 0; i < keys.Count; i++)
        {
            context.Hold(TreePage.RootBytesMax);
            var set = context.Open(keys[i], KeyType.Set, allowsSorted ? KeyType.SortedSet : KeyType.Set);
            _given[i] = new Input(context, set.Elements);
            if (set.IsPaged && context.Keys is Keyspace { Transaction: { } transaction } fetched)
                (_fetched, _given[i].Prefetch) = (transaction.Records, new TreePrefetch(fetched, set));
        }
        // The smallest set drives an intersection. Redis also adds scores in this order, which affects the rounding.
        _inputs = operation == SetOperation.Difference ? _given : [.. _given.OrderBy(static input => input.Tree.Count)];
        _queue = new(Comparer<int>.Create((left, right) =>
            _inputs[left].Key.SequenceCompareTo(_inputs[right].Key) is var order and not 0 ? order : left - right));
        for (var i = 1; i < _inputs.Length && operation == SetOperation.Union; i++)
            Advance(i);
    }

    /// <summary>Combines the weighted scores of a member. The members of a plain set have the score 1.</summary>
    public Func<double, double, double> Aggregate { get; set; } = Sum;

    public ReadOnlySpan<byte> Key => _inputs[_current].Key;
    public ReadOnlySpan<byte> Member => Key[MemberKey.HashBytes..];
    public double CombinedScore { get; private set; }

    public static double Sum(double left, double right) => ZeroIfNaN(left + right);

    /// <summary>Parses the LIMIT option of SINTERCARD and ZINTERCARD.</summary>
    public static long ParseLimit(ArgumentList options)
    {
        long limit = 0;
        for (var i = 0; i < options.Count; i += 2)
        {
            CommandException.ThrowIf(i + 1 == options.Count || !Token.Is(options[i], "LIMIT"u8));
            limit = Token.Integer(options[i + 1], min: 0, "ERR LIMIT can't be negative");
        }
        return limit == 0 ? long.MaxValue : limit;
    }

    /// <summary>With AGGREGATE COUNT, every member has the score 1.</summary>
    public void IgnoreScores(bool isIgnored)
    {
        foreach (var input in _given)
            input.IgnoresScores = isIgnored;
    }

    public void SetWeight(int input, double weight) => _given[input].Weight = weight;

    public long Count(long limit)
    {
        long count = 0;
        while (count < limit && MoveNext())
            count++;
        return count;
    }

    /// <summary>Like <see cref="MoveNext"/>, for a result that is being stored. If the command fails, this releases the
    /// pages that the result already has.</summary>
    public bool MoveNextInto(Collection target, ReadOnlySpan<byte> key)
    {
        try
        {
            return MoveNext();
        }
        catch (CommandException)
        {
            target.Abandon(key);
            throw;
        }
    }

    public bool MoveNext()
    {
        if (_operation == SetOperation.Union)
            return NextOfUnion();
        while (++_inputs[0].Rank < _inputs[0].Tree.Count)
        {
            if (_fetched is not null && _inputs[0].Rank == _prefetchedEnd)
                Prefetch(_fetched);
            if (PassesOtherInputs())
                return true;
        }
        return false;
    }

    private static double ZeroIfNaN(double score) => double.IsNaN(score) ? 0 : score;

    /// <summary>The range grows gradually, because a command with a limit may need only the first members.</summary>
    private void Prefetch(FetchedRecords records)
    {
        var (first, start) = (_inputs[0], _prefetchedEnd);
        var count = Math.Clamp(8 * start, PrefetchedRanksMin, PrefetchedRanksMax);
        _prefetchedEnd = Math.Min(first.Tree.Count, start + count);
        records.FetchPages(() => first.Prefetch?.WantRanks(start, _prefetchedEnd));
        records.FetchPages(() =>
        {
            foreach (var other in _inputs.Skip(1).Where(static other => other.Prefetch is not null))
            {
                for (var rank = start; rank < _prefetchedEnd; rank++)
                    other.Prefetch!.WantKey(first.Tree[rank].Key);
            }
        });
    }

    private bool PassesOtherInputs()
    {
        CombinedScore = ZeroIfNaN(_inputs[0].WeightedScore);
        _inputs[0].HoldLeaf();
        foreach (var other in _inputs.AsSpan(1))
        {
            var isFound = other.Tree.Find(Key, out other.Rank);
            other.HoldLeaf();
            if (isFound != (_operation == SetOperation.Intersection))
                return false;
            if (isFound)
                CombinedScore = Aggregate(CombinedScore, other.WeightedScore);
        }
        return true;
    }

    private bool NextOfUnion()
    {
        Advance(_current);
        if (!_queue.TryDequeue(out _current, out _))
            return false;
        CombinedScore = ZeroIfNaN(_inputs[_current].WeightedScore);
        while (_queue.TryPeek(out var next, out _) && _inputs[next].Key.SequenceEqual(Key))
        {
            CombinedScore = Aggregate(CombinedScore, ZeroIfNaN(_inputs[next].WeightedScore));
            Advance(_queue.Dequeue());
        }
        return true;
    }

    private void Advance(int input)
    {
        if (++_inputs[input].Rank >= _inputs[input].Tree.Count)
            return;
        _ = _inputs[input].Key;
        _inputs[input].HoldLeaf();
        _queue.Enqueue(input, input);
    }

    private sealed class Input(ReadContext context, CountedTree tree)
    {
        private int _heldBytes = TreePage.RootBytesMax;

        public long Rank = -1;

        public CountedTree Tree => tree;
        public TreePrefetch? Prefetch { get; set; }
        public double Weight { get; set; } = 1;
        public ReadOnlySpan<byte> Key => tree[Rank].Key;
        public bool IgnoresScores { get; set; }

        public double WeightedScore =>
            Weight * (!IgnoresScores && tree[Rank].Value is { Length: > 0 } score ? Score.Decode(score) : 1);

        /// <summary>A leaf is as large as its member, and each input keeps one in memory.</summary>
        public void HoldLeaf()
        {
            if (tree.LeafBytes <= _heldBytes)
                return;
            context.HoldBuffer(tree.LeafBytes - _heldBytes);
            _heldBytes = tree.LeafBytes;
        }
    }
}
