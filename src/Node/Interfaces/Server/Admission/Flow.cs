namespace ShardStore.Node.Interfaces.Server.Admission;

/// <summary>What a flow may start without asking again. It is valid until its connection's visit ends.</summary>
internal struct Grant
{
    public long Units;

    /// <summary>How many of the units may remain in flight.</summary>
    public long InFlightUnits;

    /// <summary>What remains in flight counts against the loop's window.</summary>
    public bool UsesWindow;

    /// <summary>The tenant's reservation covers it, so it does not count against the share by weight.</summary>
    public bool IsReserved;

    /// <summary>The tenant has exceeded its maximum, and has chosen errors instead of delays.</summary>
    public bool IsExcess;
}

/// <summary>A connection, as the <see cref="FairScheduler"/> sees it. Owned by the loop.</summary>
internal class Flow
{
    // These are fields, so that they can be changed in place.
    internal Grant Grant;
    internal AdmissionWindow.Claim Claim;

    /// <summary>May change only while the flow is not waiting.</summary>
    public Lane Lane { get; set; } = null!;

    /// <summary>The service that it has received, in the virtual time of its lane.</summary>
    public double Tag { get; set; }

    /// <summary>It has not been charged in its lane yet.</summary>
    public bool IsNew { get; set; } = true;

    /// <summary>The tag of its next request. A client keeps a bounded claim to what it has not used, because it pauses
    /// between its pipelines. A new connection has none, or it would pay to open one for each request.</summary>
    public double StartTag => IsWaiting ? Tag : Math.Max(Tag, Lane.VirtualTime - (IsNew ? 0 : Lane.Budget.SlackUnits));

    public long InFlight { get; set; }

    /// <summary>When it last had a reply, or nothing in flight.</summary>
    public long ProgressMicros { get; set; }

    public long GrantedRoundMicros { get; set; } = -1;

    public bool IsWaiting { get; set; }
}

/// <summary>The flows of one tenant on one loop. Owned by the loop.</summary>
internal sealed class Lane(TenantBudget budget)
{
    public TenantBudget Budget => budget;

    /// <summary>The service that it has received per weight, in the virtual time of the loop.</summary>
    public double Tag { get; set; }

    /// <summary>The tag of the flow whose turn it was last.</summary>
    public double VirtualTime { get; set; }

    public PriorityQueue<Flow, double> Waiting { get; } = new();

    /// <summary>When its current or last wait for the maximum rate ends.</summary>
    public long ResumeMicros { get; set; }
}
