namespace ShardStore.Lua;

/// <summary>A key to look up. A name from the source code brings its hash code, which is computed only once.</summary>
internal readonly struct TableKey
{
    public TableKey(LuaValue computed) => Value = computed;

    public TableKey(string name)
    {
        Value = name;
        Hash = name.Length <= LuaTable.ShortKeyLengthMax ? name.GetHashCode() : null;
    }

    public LuaValue Value { get; }

    public int? Hash { get; }
}
