namespace ShardStore.Node.Interfaces.Admin.Overloads;

/// <summary>What came of an overload, or of the forecast of one.</summary>
internal enum OverloadEnd
{
    /// <summary>It was forecast, load was moved off the node, and it did not come.</summary>
    Avoided,

    /// <summary>It was forecast, and came all the same.</summary>
    Foreseen,

    /// <summary>It came, and nobody had forecast it.</summary>
    Missed,

    /// <summary>It was forecast, nothing was moved, and it did not come.</summary>
    InVain,
}
