using System.Numerics;

namespace ShardStore.Lua;

/// <summary>A Lua table: an array for the keys from 1 up, and a hash table for all others. The hash table is traversed
/// in insertion order, so a script's result does not depend on the randomized hash codes. A deleted entry keeps its key
/// until the table is rebuilt, because a traversal may continue from it. Reading never changes a table, so threads can
/// share a read-only one.</summary>
public sealed class LuaTable
{
    private const int EntryBytes = 44;

    /// <summary>Hashing a longer key is charged. A table without a meter has no such keys.</summary>
    internal const int ShortKeyLengthMax = 64;

    private readonly LuaMeter? _meter;
    private readonly long _run;
    private LuaValue[] _array;
    private int _arrayCount;
    private Entry[] _entries = [];
    private int _entryCount;

    // These and Entry.Next are indexes plus 1, so that 0 ends a chain.
    private int[] _buckets = [];

    /// <param name="meter">Null for the table of a library.</param>
    /// <param name="length">The number of elements of the array, which are initially nil.</param>
    public LuaTable(LuaMeter? meter = null, int length = 0)
    {
        (_meter, _run) = (meter, meter?.Journal.Run ?? 0);
        meter?.Allocate(LuaMeter.ObjectBytes + ((long)length * LuaMeter.ValueBytes));
        _array = length == 0 ? [] : new LuaValue[length];
        _arrayCount = length;
    }

    public LuaTable? Metatable
    {
        get;
        set
        {
            Journal?.Add(this, LuaValue.Nil, field);
            field = value;
        }
    }

    /// <summary>Lua code cannot change the table. The host still can.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>The result of the # operator: an index whose element is not nil and is followed by nil.</summary>
    public int Length
    {
        get
        {
            if (_arrayCount == 0 || !_array[_arrayCount - 1].IsNil)
                return _arrayCount;
            var (present, absent) = (0, _arrayCount);
            while (absent - present > 1)
            {
                var middle = (present + absent) / 2;
                (present, absent) = _array[middle - 1].IsNil ? (present, middle) : (middle, absent);
            }
            return present;
        }
    }

    internal long Bytes => ((long)_array.Length * LuaMeter.ValueBytes) + ((long)_entries.Length * EntryBytes);

    /// <summary>Null unless an earlier run has created the table.</summary>
    private LuaJournal? Journal => _meter?.Journal is { } journal && journal.Run != _run ? journal : null;

    /// <summary>Reads or writes without metamethods. A key that is written must not be nil or NaN.</summary>
    public LuaValue this[LuaValue key]
    {
        get => ArrayIndex(key) is var index && (uint)index < (uint)_arrayCount ? _array[index]
            : _entryCount == 0 ? default : Get(key, HashOf(key));
        set
        {
            Journal?.Add(this, key, this[key]);
            var index = ArrayIndex(key);
            if ((uint)index < (uint)_arrayCount)
                value.StoreIn(ref _array[index]);
            else if (index == _arrayCount && !value.IsNil)
                Append(value);
            else
                SetEntry(key, value);
        }
    }

    /// <summary>Creates a read-only table of functions.</summary>
    public static LuaTable Library(params ReadOnlySpan<(string Name, BuiltinBody Body)> functions)
    {
        var library = new LuaTable { IsReadOnly = true };
        foreach (var (name, body) in functions)
            library[name] = new Builtin(name, body);
        return library;
    }

    /// <summary>Finds the next pair. A traversal starts at position 0.</summary>
    public bool MoveNext(ref int position, out LuaValue key, out LuaValue value)
    {
        while (position < _arrayCount + _entryCount)
        {
            _meter?.Charge(2);
            var entry = position++ - _arrayCount;
            key = entry < 0 ? position : _entries[entry].Key;
            value = entry < 0 ? _array[position - 1] : _entries[entry].Value;
            if (!value.IsNil)
                return true;
        }
        key = value = default;
        return false;
    }

    /// <summary>Returns the number of pairs, and the highest key if all keys are positive integers.</summary>
    public (int Count, double? Highest) Shape()
    {
        var (count, highest, isArray) = (0, 0d, true);
        for (var position = 0; MoveNext(ref position, out var key, out _); count++)
        {
            isArray &= key.IsNumber && key.Number >= 1 && double.IsInteger(key.Number);
            highest = Math.Max(highest, key.Number);
        }
        return (count, isArray ? highest : null);
    }

    /// <summary>Returns the position at which a traversal continues after a key, or -1 for an unknown key.</summary>
    internal int PositionAfter(LuaValue key) => key.IsNil ? 0
        : (uint)ArrayIndex(key) < (uint)_arrayCount ? (int)key.Number
        : Find(key, HashOf(key)) is >= 0 and var entry ? _arrayCount + entry + 1 : -1;

    /// <summary>Looks up a key outside the array whose hash code is already known.</summary>
    internal LuaValue Get(LuaValue key, int hash) => Find(key, hash) is >= 0 and var at ? _entries[at].Value : default;

    internal LuaValue Get(in TableKey key) => key.Hash is { } hash ? Get(key.Value, hash) : this[key.Value];

    /// <summary>Adds elements to the array, even if they are nil, as a table constructor does.</summary>
    internal void SetRange(int first, ReadOnlySpan<LuaValue> values)
    {
        foreach (var value in values)
        {
            if (first++ > _arrayCount)
                Append(value);
            else
                _array[first - 2] = value;
        }
    }

    internal void AddContentTo(HeapWalk walk)
    {
        walk.Add(Metatable);
        foreach (var element in _array.AsSpan(0, _arrayCount))
            walk.Add(element.Reference);
        foreach (ref var entry in _entries.AsSpan(0, _entryCount))
        {
            walk.Add(entry.Key.Reference);
            walk.Add(entry.Value.Reference);
        }
    }

    private static int ArrayIndex(LuaValue key) =>
        key.IsNumber && (int)key.Number is var index && index == key.Number ? index - 1 : -1;

    private int HashOf(LuaValue key)
    {
        if (key.IsNumber)
        {
            var bits = key.Number == 0 ? 0 : BitConverter.DoubleToInt64Bits(key.Number);
            return HashCode.Combine((int)bits, (int)(bits >> 32));
        }
        if (key.String is not { Length: > ShortKeyLengthMax } text)
            return key.Reference?.GetHashCode() ?? 0;
        _meter?.Charge(text.Length);
        return _meter is null ? 0 : text.GetHashCode();
    }

    private int Find(LuaValue key, int hash)
    {
        var at = _entryCount == 0 ? -1 : _buckets[hash & (_buckets.Length - 1)] - 1;
        while (at >= 0 && !(_entries[at].Hash == hash && _entries[at].Key.RawEquals(key)))
            at = _entries[at].Next - 1;
        return at;
    }

    /// <summary>Also moves the following elements out of the hash table, which <see cref="Length"/> relies on.
    /// </summary>
    private void Append(LuaValue value)
    {
        while (true)
        {
            if (_arrayCount == _array.Length)
            {
                var added = Math.Max(4, _arrayCount);
                _meter?.Allocate((long)added * LuaMeter.ValueBytes);
                Array.Resize(ref _array, _arrayCount + added);
            }
            _array[_arrayCount++] = value;
            if (_entryCount == 0 || (value = this[_arrayCount + 1]).IsNil)
                return;
            Journal?.AddIrreversible();
            SetEntry(_arrayCount + 1, default);
        }
    }

    private void SetEntry(LuaValue key, LuaValue value)
    {
        var hash = HashOf(key);
        if (Find(key, hash) is >= 0 and var at)
        {
            value.StoreIn(ref _entries[at].Value);
        }
        else if (!value.IsNil)
        {
            if (_entryCount == _entries.Length)
                Rebuild();
            Link(new Entry { Key = key, Value = value, Hash = hash });
        }
    }

    private void Rebuild()
    {
        var old = _entries;
        var live = old.Count(entry => !entry.Value.IsNil);
        var capacity = (int)BitOperations.RoundUpToPowerOf2((uint)(live + (live / 2) + 1));
        _meter?.Allocate((long)capacity * EntryBytes);
        (_entries, _buckets, _entryCount) = (new Entry[capacity], new int[capacity], 0);
        foreach (var entry in old)
        {
            if (!entry.Value.IsNil)
                Link(entry);
        }
    }

    private void Link(Entry entry)
    {
        ref var bucket = ref _buckets[entry.Hash & (_buckets.Length - 1)];
        entry.Next = bucket;
        _entries[_entryCount] = entry;
        bucket = ++_entryCount;
    }

    private struct Entry
    {
        public LuaValue Key;
        public LuaValue Value;
        public int Hash;
        public int Next;
    }
}
