namespace ShardStore.Balancer.Gains;

/// <summary>In each round, compares a node's CPU with its forecast and with what it would be without the balancer's
/// moves. It sums up the time in overload, and follows each overload or forecast of one to its outcome. Times are Unix
/// milliseconds.</summary>
/// <param name="stepMs">A minute, or the forecast step if that is shorter.</param>
public sealed class OverloadLedger(long stepMs)
{
    /// <summary>An overload is over after this many steps without it, so a load that lingers at its limit is one
    /// overload. A forecast has as long to come true.</summary>
    private const int QuietSteps = 5;

    /// <summary>An avoided overload may never end, for example after a permanent rise. It is counted after this many
    /// steps.</summary>
    private const int LastingSteps = 60;

    private readonly SortedDictionary<NodeId, Track> _tracks = [];
    private long? _lastMs;

    /// <summary>Over the policy's threshold.</summary>
    public OverloadSeconds OverLimit { get; private set; }

    /// <summary>Over all the CPU that the node has.</summary>
    public OverloadSeconds OverCapacity { get; private set; }

    /// <param name="snapshot">Of the round.</param>
    /// <param name="outlooks">What the round expects.</param>
    /// <param name="moves">See <see cref="NodeShares.Unmoved"/>.</param>
    /// <param name="nowMs">The time of the round.</param>
    public void Observe(
        ClusterSnapshot snapshot, IEnumerable<OverloadOutlook> outlooks, IEnumerable<FinishedMove> moves, long nowMs)
    {
        // Nothing is known about a long pause between two rounds.
        var pauseMsMax = (long)(2 * Math.Max(stepMs, 1000 * snapshot.DecisionSeconds));
        var elapsedMs = Math.Clamp(nowMs - (_lastMs ?? nowMs), 0, pauseMsMax);
        var (unmoved, limit) = (NodeShares.Unmoved(snapshot, moves, nowMs), snapshot.Policy.CpuThreshold);
        foreach (var node in snapshot.Nodes)
        {
            var (share, without) = node.IsSteady ? (node.Utilization.Cpu, unmoved[node.Id]) : (0, 0);
            OverLimit = OverLimit.Plus(Seconds(share > limit, without > limit));
            OverCapacity = OverCapacity.Plus(Seconds(share > 1, without > 1));
            var track = TrackOf(node.Id);
            // Nobody knows whether an overload that a new controller finds was forecast, or has been counted.
            if (_lastMs is null && share > limit)
                track.Open = new Episode { IsIgnored = true, OverMs = nowMs };
            track.IsCounted |= _lastMs is null && without > limit;
            Follow(track, (share > limit, without > limit), elapsedMs, nowMs);
        }
        foreach (var outlook in outlooks.Where(each => each.CurrentFraction <= each.Threshold))
        {
            if (outlook.BreachMsAct is not { } actMs)
                continue;
            var episode = TrackOf(outlook.Node).Open ??= new Episode();
            episode.ForecastMs ??= nowMs;
            episode.DueMs = Math.Max(episode.DueMs, outlook.BreachMsP50 ?? actMs);
        }
        _lastMs = nowMs;

        OverloadSeconds Seconds(bool measured, bool without) =>
            new(measured ? elapsedMs / 1000.0 : 0, without ? elapsedMs / 1000.0 : 0);
    }

    /// <summary>The overloads that are over. Each is listed until <see cref="Forget"/> is called for its node.
    /// </summary>
    public IReadOnlyList<EndedOverload> Ended(long nowMs) =>
    [
        .. _tracks.Where(each => each.Value.Open is { } episode && IsOver(episode, nowMs))
            .Select(each => each.Value.Open!.Outcome(each.Key)),
    ];

    public void Forget(NodeId node)
    {
        var track = _tracks[node];
        (track.Open, track.IsCounted) = (null, track.Needed is not null);
    }

    private Track TrackOf(NodeId node) => _tracks.TryGetValue(node, out var track) ? track : _tracks[node] = new();

    private void Follow(Track track, (bool Measured, bool Unmoved) isOver, long elapsedMs, long nowMs)
    {
        track.BeganOver = track.Needed is null ? isOver.Measured : track.BeganOver;
        track.Over = Extend(track.Over, isOver.Measured);
        track.Needed = Extend(track.Needed, isOver.Measured || isOver.Unmoved);
        track.IsCounted &= track.Needed is not null;
        if (!track.IsCounted && track.Needed is { } needed && Lasts(needed))
        {
            var episode = track.Open ??= new Episode();
            (episode.UnmovedFromMs, episode.UnmovedMs) = (episode.UnmovedFromMs ?? needed.FromMs, nowMs);
            // An overload that the balancer has only cut short was not avoided.
            episode.OccurredMs ??= track.BeganOver ? needed.FromMs : null;
        }
        if (track.Over is { } over && Lasts(over))
        {
            var episode = track.Open ??= new Episode();
            (episode.OccurredMs, episode.OverMs) = (episode.OccurredMs ?? over.FromMs, nowMs);
        }

        Run? Extend(Run? run, bool continues) =>
            continues ? new Run(run?.FromMs ?? nowMs, (run?.LengthMs ?? 0) + elapsedMs) : null;
    }

    /// <summary>A shorter excess is noise, such as a checkpoint.</summary>
    private bool Lasts(Run run) => 2 * run.LengthMs >= stepMs;

    private bool IsOver(Episode episode, long nowMs) =>
        nowMs >= Math.Max(episode.DueMs, episode.OverMs) + (QuietSteps * stepMs)
        && (nowMs >= episode.UnmovedMs + (QuietSteps * stepMs)
            || nowMs >= episode.UnmovedFromMs + (LastingSteps * stepMs));

    /// <summary>Consecutive rounds over the limit.</summary>
    private readonly record struct Run(long FromMs, long LengthMs);

    private sealed class Track
    {
        public Episode? Open { get; set; }

        public Run? Over { get; set; }

        /// <summary>The node is over its limit, or would be without the moves.</summary>
        public Run? Needed { get; set; }

        /// <summary>Whether it really was over its limit when <see cref="Needed"/> began.</summary>
        public bool BeganOver { get; set; }

        /// <summary>Whether an earlier episode accounts for <see cref="Needed"/>.</summary>
        public bool IsCounted { get; set; }
    }

    private sealed class Episode
    {
        public bool IsIgnored { get; init; }

        /// <summary>When it was first forecast, and the latest time that it was forecast for.</summary>
        public long? ForecastMs { get; set; }
        public long DueMs { get; set; }

        /// <summary>When the node was first and last overloaded.</summary>
        public long? OccurredMs { get; set; }
        public long OverMs { get; set; }

        /// <summary>The same without the moves.</summary>
        public long? UnmovedFromMs { get; set; }
        public long UnmovedMs { get; set; }

        public EndedOverload Outcome(NodeId node) => this switch
        {
            { IsIgnored: true } => new(node, null, OverMs),
            { OccurredMs: { } atMs } => new(node, ForecastMs < atMs ? OverloadEnd.Foreseen : OverloadEnd.Missed, atMs),
            { UnmovedFromMs: { } atMs } => new(node, OverloadEnd.Avoided, atMs),
            _ => new(node, OverloadEnd.FalseAlarm, DueMs),
        };
    }
}

/// <summary>An overload, or the forecast of one, that is over. <paramref name="End"/> is null if it does not count.
/// </summary>
public readonly record struct EndedOverload(NodeId Node, OverloadEnd? End, long AtMs);
