namespace ShardStore.Engine;

/// <summary>Numbers the sets of commands and formats that a cluster may use: in logs, in stores, in the metadata and
/// between nodes. A running cluster is at <see cref="Previous"/> until an operator finalizes its upgrade, and then at
/// <see cref="Current"/>. Lower levels occur only in stored log entries, which must be replayed as they were applied.
/// </summary>
public static class CommandLevel
{
    /// <summary>The highest level that this release supports.</summary>
    public const int Current = Release16;

    /// <summary>The level of the previous release. Peers below it are rejected, and stored data is raised to it.
    /// </summary>
    public const int Previous = Current - 1;

    /// <summary>Users, and reasons for vetoes. Level 1 added SETBIT, BITOP, BITFIELD and RESTORE, and hexadecimal
    /// numbers for INCRBYFLOAT.</summary>
    public const int Release11 = 2;

    /// <summary>The replica count, maintenance, hibernation, splits and merges, and moves that repair or even out the
    /// placement.</summary>
    public const int Release12 = 3;

    public const int Release13 = 4;

    public const int Release14 = 5;

    public const int Release15 = 6;

    public const int Release16 = 7;

    /// <summary>The first release that supports a level.</summary>
    public static string ReleaseOf(int level) => level switch
    {
        < Release11 => "1.0.0",
        Release11 => "1.1.0",
        Release12 => "1.2.0",
        Release13 => "1.3.0",
        Release14 => "1.4.0",
        Release15 => "1.5.0",
        Release16 => "1.6.0",
        _ => throw new ArgumentOutOfRangeException(nameof(level), level, "This release does not know the level."),
    };

    /// <summary>Completes an error message about something that needs <paramref name="level"/>.</summary>
    public static string Requirement(int level) =>
        $"requires release {ReleaseOf(level)}; upgrade all nodes, and then run 'ctl upgrade finalize'";
}
