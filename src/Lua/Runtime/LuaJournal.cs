namespace ShardStore.Lua;

/// <summary>Records how a run changes the tables and variables that earlier runs have created. A run that is stopped
/// halfway could leave them inconsistent, so its changes must be undone before the state is used again.</summary>
internal sealed class LuaJournal
{
    private const int ChangesMax = 4_096;
    private const int KeptChangesMax = 64;

    /// <summary>A table with a nil key stands for its metatable.</summary>
    private readonly List<(object Target, LuaValue Key, LuaValue Previous)> _changes = [];
    private bool _isComplete = true;

    /// <summary>Tables and cells carry the number of the run that created them.</summary>
    public long Run { get; private set; }

    /// <summary>If this is false, nothing that the run has allocated outlives it.</summary>
    public bool HasChanges { get; private set; }

    public void Add(object target, LuaValue key, LuaValue previous)
    {
        HasChanges = true;
        if (_changes.Count == ChangesMax)
            AddIrreversible();
        if (_isComplete)
            _changes.Add((target, key, previous));
    }

    public void AddIrreversible()
    {
        (HasChanges, _isComplete) = (true, false);
        _changes.Clear();
    }

    /// <summary>Releases the previous values, which the memory limit does not count.</summary>
    public void Discard()
    {
        if (HasChanges)
            AddIrreversible();
    }

    public bool TryUndo()
    {
        if (!_isComplete)
            return false;
        // Restoring a value must not be recorded as another change.
        _isComplete = false;
        for (var i = _changes.Count - 1; i >= 0; i--)
        {
            var (target, key, previous) = _changes[i];
            if (target is not LuaTable table)
                ((Cell)target).Value = previous;
            else if (key.IsNil)
                table.Metatable = previous.Table;
            else
                table[key] = previous;
        }
        return true;
    }

    public void EndRun()
    {
        (Run, HasChanges, _isComplete) = (Run + 1, false, true);
        _changes.Clear();
        _changes.Capacity = Math.Min(_changes.Capacity, KeptChangesMax);
    }
}
