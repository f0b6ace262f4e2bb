using ShardStore.Simulation.Clients;

namespace ShardStore.Simulation.Checks;

/// <summary>Searches for one order of all pipelined operations that explains every reply, and that respects both real
/// time and the order within each connection. Values are unique, which keeps the search small. A write of unknown
/// outcome matters only if its value was read. A value may be overwritten only after all its readers, so the set of
/// placed operations determines everything that can follow.</summary>
public sealed class PipelineChecker
{
    private const int TriesMax = 500_000;
    private const int LinesMax = 40;

    private readonly PipelinedOperation[] _operations;
    private readonly Dictionary<KeyValue, int> _readersLeft = [];
    private readonly Dictionary<string, string?> _values = [];
    private readonly Dictionary<PipelinedOperation, int> _indexes = [];
    private readonly Stack<(int Index, KeyValue[] Overwritten)> _order = new();
    private readonly HashSet<string> _deadEnds = [];
    private readonly bool[] _isPlaced;
    private int[] _longestOrder = [];

    private PipelineChecker(IReadOnlyList<PipelinedOperation> history)
    {
        foreach (var read in history.SelectMany(operation => operation.Reads))
            _readersLeft[read] = _readersLeft.GetValueOrDefault(read) + 1;
        _operations = [.. history.Where(each => each.IsKnown || IsRead(each)).OrderBy(each => each.CalledAt)];
        foreach (var (index, operation) in _operations.Index())
            _indexes[operation] = index;
        _isPlaced = new bool[_operations.Length];
    }

    /// <summary>Returns null if there is such an order, and otherwise describes where the search ends.</summary>
    public static string? FindViolation(IReadOnlyList<PipelinedOperation> history)
    {
        var checker = new PipelineChecker(history);
        return checker.Search() ? null : checker.Describe();
    }

    private bool IsRead(PipelinedOperation operation) => operation.Writes.Exists(_readersLeft.ContainsKey);

    private KeyValue Current(KeyValue other) => new(other.Key, _values.GetValueOrDefault(other.Key));

    private bool Search()
    {
        var depth = _order.Count;
        var candidates = Candidates();
        // An operation whose writes nobody reads cannot obstruct another one, so it is placed as early as possible.
        for (; candidates.FindIndex(index => !IsRead(_operations[index])) is >= 0 and var at; candidates = Candidates())
            Place(candidates[at]);
        if (_order.Count == _operations.Length)
            return true;
        if (candidates.Count == 0 && _order.Count > _longestOrder.Length)
            _longestOrder = [.. _order.Select(step => step.Index).Reverse()];
        var position = string.Join(',', Pending());
        foreach (var index in _deadEnds.Count < TriesMax && !_deadEnds.Contains(position) ? candidates : [])
        {
            Place(index);
            if (Search())
                return true;
            Undo();
        }
        _deadEnds.Add(position);
        while (_order.Count > depth)
            Undo();
        return false;
    }

    /// <summary>The unplaced operations that began before any of them returned. All others that began by then are
    /// placed, and no later one is, so this list identifies the position of the search.</summary>
    private List<int> Pending()
    {
        var (pending, firstReturn) = (new List<int>(), long.MaxValue);
        var index = Array.IndexOf(_isPlaced, false);
        for (; index >= 0 && index < _operations.Length && _operations[index].CalledAt < firstReturn; index++)
        {
            if (_isPlaced[index])
                continue;
            firstReturn = Math.Min(firstReturn, _operations[index].ReturnedAt);
            pending.Add(index);
        }
        return pending;
    }

    private List<int> Candidates() => Pending().FindAll(index => Fits(_operations[index]));

    private bool Fits(PipelinedOperation operation)
    {
        foreach (var earlier in operation.After)
        {
            if (!_isPlaced[_indexes[earlier]])
                return false;
        }
        return operation.Reads.TrueForAll(read => read == Current(read)) && operation.Writes.Select(Current)
            .All(old => _readersLeft.GetValueOrDefault(old) == operation.Reads.Count(old.Equals));
    }

    private void Place(int index)
    {
        var operation = _operations[index];
        _order.Push((index, [.. operation.Writes.Select(Current)]));
        _isPlaced[index] = true;
        foreach (var read in operation.Reads)
            _readersLeft[read]--;
        foreach (var (key, value) in operation.Writes)
            _values[key] = value;
    }

    private void Undo()
    {
        var (index, overwritten) = _order.Pop();
        _isPlaced[index] = false;
        foreach (var read in _operations[index].Reads)
            _readersLeft[read]++;
        foreach (var (key, value) in overwritten)
            _values[key] = value;
    }

    private string Describe()
    {
        var rest = Enumerable.Range(0, _operations.Length).Except(_longestOrder);
        return (_deadEnds.Count < TriesMax ? "no order explains the pipelines" : "the pipeline check timed out")
            + $"\nThe longest order ends with:\n{Lines(_longestOrder.TakeLast(LinesMax / 4))}"
            + $"\nNone of these can be next:\n{Lines(rest.Take(LinesMax))}";

        string Lines(IEnumerable<int> indexes) => string.Join('\n', indexes.Select(index => $"  {_operations[index]}"));
    }
}
