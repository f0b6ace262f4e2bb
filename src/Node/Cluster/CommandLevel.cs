namespace ShardStore.Node.Cluster;

/// <summary>What the entries of the logs may hold. A replica ends at a command that it does not know, so what is
/// new is only written once every member of the cluster is known to read it. Raised by one with each release that adds
/// such commands.</summary>
public static class CommandLevel
{
    /// <summary>1: SETBIT, BITOP, BITFIELD, RESTORE; INCRBYFLOAT reads hexadecimal numbers.</summary>
    public const int Current = Release12;

    /// <summary>Users, and reasons for vetoes.</summary>
    public const int Release11 = 2;

    /// <summary>The replica count, maintenance, hibernation, and moves that repair or even out the placement.</summary>
    public const int Release12 = 3;
}
