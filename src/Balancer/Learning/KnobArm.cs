namespace ShardStore.Balancer.Learning;

/// <summary>One of the few settings that an agent chooses from. Whole settings instead of a knob at a time: knobs act
/// together, and every arm has to be tried on every load.</summary>
/// <param name="Name">Stable: agents on disk refer to it.</param>
/// <param name="Deed">What it does, for people; completes "The agent …".</param>
/// <param name="Knobs">Relative to the planner's own values.</param>
public sealed record KnobArm(string Name, string Deed, TuningKnobs Knobs)
{
    /// <summary>The first one is the policy itself.</summary>
    public static readonly IReadOnlyList<KnobArm> All =
    [
        new("own", "leaves the policy's own values as they are", TuningKnobs.Neutral),
        new("thorough", "acts on smaller gains, and judges them by the nearer future",
            new TuningKnobs(WaitingFactor: 0.4, SightFactor: 0.5)),
        new("roomier", "takes forecasts for less certain, and so keeps more room", new TuningKnobs(SpreadFactor: 1.4)),
        new("patient", "waits for larger gains, and so sends fewer bytes", new TuningKnobs(WaitingFactor: 2.5)),
    ];
}
