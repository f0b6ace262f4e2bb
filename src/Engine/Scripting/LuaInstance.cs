using System.Collections.Concurrent;
using ShardStore.Lua;

namespace ShardStore.Engine;

/// <summary>A Lua state that is reused, with the functions that a library has registered in it.</summary>
internal sealed class LuaInstance(ConcurrentBag<LuaInstance> pool, LuaTable globals)
{
    /// <summary>A state keeps values alive in its stack and in a library's variables, so it is dropped once it has
    /// allocated this much. That bounds the memory of an idle state without measuring it.</summary>
    private const int AllocatedBytesMax = 8 << 20;

    public LuaState State { get; } = new(globals);

    public Dictionary<string, (FunctionDeclaration Declaration, LuaFunction Callback)> Functions { get; } =
        new(StringComparer.OrdinalIgnoreCase);

    public void Return()
    {
        State.Host = null;
        State.Start(limits: default, randomSeed: 0);
        if (State.Meter.AllocatedBytes < AllocatedBytesMax)
            pool.Add(this);
    }
}
