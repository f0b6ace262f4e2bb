using System.Collections.Concurrent;

namespace ShardStore.Engine;

/// <summary>The memory budget that all scripts of a node share. It covers Lua states, running or idle, and the pending
/// writes of running scripts. Idle states are kept for reuse until their memory is needed, and those that have been
/// unused for longest are dropped first. Thread-safe.</summary>
public sealed class ScriptMemory(long bytesMax)
{
    private readonly ConcurrentDictionary<FunctionLibrary, Pool> _libraries = new();

    /// <summary>Scripts cannot change their globals, so they can all use the same states.</summary>
    private readonly Pool _scripts = new();

    private long _usedBytes;

    public long BytesMax => bytesMax;

    public long UsedBytes => Volatile.Read(ref _usedBytes);

    /// <summary>Drops the states of a library that has been deleted or replaced.</summary>
    public void Retire(FunctionLibrary library)
    {
        library.IsRetired = true;
        if (_libraries.TryRemove(library, out var pool))
            Empty(pool);
    }

    /// <summary>Changes the size of a reservation. Shrinking it always succeeds.</summary>
    internal bool TryResize(ref long reservedBytes, long bytes)
    {
        var addedBytes = bytes - reservedBytes;
        if (addedBytes == 0)
            return true;
        if (bytes > bytesMax)
            return false;
        Interlocked.Add(ref _usedBytes, addedBytes);
        while (addedBytes > 0 && UsedBytes > bytesMax)
        {
            if (TryDropOldest())
                continue;
            Interlocked.Add(ref _usedBytes, -addedBytes);
            return false;
        }
        reservedBytes = bytes;
        return true;
    }

    /// <summary>Returns an idle or a new state for a library, or for scripts if that is null.</summary>
    internal LuaInstance Rent(FunctionLibrary? library)
    {
        var pool = library is null ? _scripts : _libraries.GetValueOrDefault(library);
        return pool is not null && pool.Idle.TryTake(out var instance) ? instance : new LuaInstance(this, library);
    }

    internal void Return(LuaInstance instance, long nowMicros)
    {
        var library = instance.Library;
        var pool = library is null ? _scripts : _libraries.GetOrAdd(library, static _ => new Pool());
        pool.LastUseMicros = nowMicros;
        pool.Idle.Add(instance);
        if (library is not { IsRetired: true })
            return;
        Retire(library);
        Empty(pool);
    }

    private static void Empty(Pool pool)
    {
        while (pool.Idle.TryTake(out var instance))
            instance.Drop();
    }

    private bool TryDropOldest()
    {
        var oldest = _libraries.Select(pair => pair.Value).Append(_scripts)
            .Where(pool => !pool.Idle.IsEmpty).MinBy(pool => pool.LastUseMicros);
        if (oldest is not null && oldest.Idle.TryTake(out var instance))
            instance.Drop();
        return oldest is not null;
    }

    private sealed class Pool
    {
        public ConcurrentBag<LuaInstance> Idle { get; } = [];
        public long LastUseMicros { get; set; }
    }
}
