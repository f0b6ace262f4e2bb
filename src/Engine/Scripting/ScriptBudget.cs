using ShardStore.Lua;

namespace ShardStore.Engine;

/// <summary>What one attempt at a batch of scripts may use. A script that needs more is discarded and attempted again
/// with the next budget. Only the last budget is a limit that clients notice.</summary>
/// <param name="StepsMax">For each script.</param>
/// <param name="MicrosMax">For the batch. No further request is started after half of it.</param>
public sealed record ScriptBudget(long StepsMax, long MicrosMax)
{
    /// <summary>For an event loop. Commands also have a <see cref="WorkBudget"/> and cannot read the disk.</summary>
    public static ScriptBudget Short { get; } = new(500_000, 4_000);

    public static ScriptBudget Medium { get; } = new(10_000_000, 100_000);

    public static ScriptBudget Full { get; } = new(1_000_000_000, 5_000_000);

    internal static string Describe(LuaLimit limit, ScriptMemory memory) => limit switch
    {
        LuaLimit.Steps => Exceeded($"{Full.StepsMax} steps"),
        LuaLimit.Memory => Exceeded($"{LuaProgram.MemoryBytesMax >> 20} MiB of memory"),
        LuaLimit.Depth => Exceeded($"{LuaState.CallDepthMax} nested calls or values (stack overflow)"),
        LuaLimit.SharedMemory => $"the scripts running on this node need more than their {memory.BytesMax >> 20} MiB "
            + "of memory; retry later, process less data at once or give the node more memory",
        _ => Exceeded($"{Full.MicrosMax / 1_000_000} seconds"),
    };

    internal static string Exceeded(string limit) => $"the script exceeded the limit of {limit}";
}

/// <summary>The conditions under which a batch runs.</summary>
public sealed record ScriptAttempt
{
    /// <summary>The index that the entry will have. All earlier entries must have been applied.</summary>
    public required ulong Index { get; init; }

    /// <summary>The time that the entry will carry.</summary>
    public required long TimeMs { get; init; }

    public required ScriptBudget Budget { get; init; }

    /// <summary>A monotonic clock.</summary>
    public required Func<long> NowMicros { get; init; }

    /// <summary>Only an entry with a single request may reach this size.</summary>
    public required int EntryBytesMax { get; init; }

    /// <summary>The errors for commands that add data, if the memory or the disk is full.</summary>
    public string? MemoryRefusal { get; init; }

    public string? DiskRefusal { get; init; }

    public DatabaseQuotas Quotas { get; init; } = DatabaseQuotas.None;
}
