namespace ShardStore.Balancer;

/// <summary>What may be done at once: one move, or two leaderships that change places.</summary>
/// <param name="Away">Relieves its source.</param>
/// <param name="Back">Comes to that node in return, with its bytes where it has none; null: nothing does.</param>
internal readonly record struct PlannedAction(MoveCandidate Away, MoveCandidate? Back = null)
{
    /// <summary>What it saves beyond its cost. Unit: points a second, the near future counting most.</summary>
    public double Worth { get; init; }

    /// <summary>It starts at the end of this span; 0: now.</summary>
    public int Start { get; init; }

    /// <summary>Null for an action that relieves a node of load.</summary>
    public MoveCause? Cause { get; init; }

    /// <summary>The chain that the action is a step of.</summary>
    public ReliefChain? Chain { get; init; }

    /// <summary>It is a step of a chain, and takes nothing off the node that the chain relieves.</summary>
    public bool IsPreparing => Chain is { } chain && chain.Node != Away.From;

    public int Moves => Back is null ? 1 : 2;

    /// <summary>The half that takes longer, by which the whole is timed.</summary>
    public MoveCandidate Slower => Back is { Kind: MoveKind.ReplicaMove } back ? back : Away;

    /// <summary>What makes it the same action in another round, whatever has to be sent by then.</summary>
    public (MoveCandidate Away, int Back) Key => (Away, Back?.Shard ?? -1);

    public NodeChange AtSource(PlanState state) =>
        new(Away.From, state.AtSource(Away), Back is { } back ? state.AtTarget(back) : RoleChange.None);

    public NodeChange AtTarget(PlanState state) =>
        new(Away.To, state.AtTarget(Away), Back is { } back ? state.AtSource(back) : RoleChange.None);
}
