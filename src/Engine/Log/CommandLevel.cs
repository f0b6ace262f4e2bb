namespace ShardStore.Engine;

/// <summary>Numbers the sets of commands that a log may contain. A replica stops at a command that it does not know, so
/// a new one is written only once every node has reported its level. Each release that adds commands adds a level.
/// </summary>
public static class CommandLevel
{
    /// <summary>1: SETBIT, BITOP, BITFIELD, RESTORE; INCRBYFLOAT reads hexadecimal numbers.</summary>
    public const int Current = Release13;

    /// <summary>Users, and reasons for vetoes.</summary>
    public const int Release11 = 2;

    /// <summary>The replica count, maintenance, hibernation, splits and merges, and moves that repair or even out the
    /// placement.</summary>
    public const int Release12 = 3;

    /// <summary>Corrections that change the effect of a log entry.</summary>
    public const int Release13 = 4;
}
