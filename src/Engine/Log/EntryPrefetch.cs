using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Loads the records of an entry's next commands into the processor's cache. A lookup waits for memory twice,
/// for its bucket and for its record, and the waits of a group of keys overlap.</summary>
internal static class EntryPrefetch
{
    public const int GroupCommands = 16;

    /// <summary>Reads ahead in a copy of the reader. The first argument of most commands is their key, and a wrong
    /// guess costs less than looking the command up.</summary>
    public static void Run(EntryReader reader, int commandsLeft, IKeyValueStore store, ref int[] ends)
    {
        if (commandsLeft < 2)
            return;
        Span<long> keys = stackalloc long[GroupCommands];
        var count = 0;
        for (var i = Math.Min(commandsLeft, GroupCommands); i > 0; i--)
        {
            if (reader.ReadCommand(ref ends, out _) is { Count: > 1 } arguments)
                keys[count++] = store.PrefetchIndex(Databases.KeysOf(reader.Database), arguments[1]);
        }
        store.PrefetchRecords(keys[..count]);
    }

    /// <summary>Does the same for a list of keys. It is called before each of them is used.</summary>
    public static void Run(Keyspace keys, ArgumentList names, int next)
    {
        if (next % GroupCommands != 0 || names.Count - next < 2 || keys.Store is not { } store)
            return;
        Span<long> group = stackalloc long[Math.Min(names.Count - next, GroupCommands)];
        for (var i = 0; i < group.Length; i++)
            group[i] = store.PrefetchIndex(keys.Space, names[next + i]);
        store.PrefetchRecords(group);
    }
}
