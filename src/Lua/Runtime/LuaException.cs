namespace ShardStore.Lua;

/// <summary>A Lua error, which pcall can catch.</summary>
public sealed class LuaException(LuaValue value) : Exception
{
    public LuaValue Value => value;

    /// <summary>The chunk and line that were running, as in "user_script:3". Null for a syntax error.</summary>
    public string? Position { get; init; }

    public override string Message => value.ToText() ?? (value.IsBoolean ? value.IsTrue ? "true" : "false"
        : value.TypeName);
}

public enum LuaLimit
{
    Steps,
    Memory,
    Depth,

    /// <summary>The host has refused more memory through <see cref="LuaLimits.TryReserve"/>.</summary>
    SharedMemory,

    /// <summary>The host has stopped the script through <see cref="LuaLimits.ShouldStop"/>.</summary>
    Stopped,
}

/// <summary>Ends a script that has exceeded a limit. Lua code cannot catch it.</summary>
public sealed class LuaLimitException(LuaLimit limit) : Exception($"The script has reached a limit: {limit}.")
{
    public LuaLimit Limit => limit;
}

/// <summary>Ends a script that uses a feature which only Redis has. Lua code cannot catch it.</summary>
public sealed class LuaUnsupportedException(string feature) : Exception($"{feature} is not supported in scripts");
