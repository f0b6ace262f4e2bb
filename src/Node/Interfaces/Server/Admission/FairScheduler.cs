using ShardStore.Engine;
using ShardStore.Storage;

namespace ShardStore.Node.Interfaces.Server.Admission;

/// <summary>
/// Decides which connections of one loop may start requests. While its <see cref="AdmissionWindow"/> has room, its
/// round is short and nobody waits, only the maximum rates apply. Otherwise the connections take turns by start-time
/// fair queuing (Goyal, Vin and Cheng, 1996) on two levels: reservations first, then tenants by weight, and the
/// connections of a tenant equally. Unlike round robin, that serves a connection which has used little before all
/// others. If it also has little in flight, it does not wait at all.
/// <para>Only the start of a client's request ever waits here, so nothing that holds a lock does. The class is
/// deterministic and owned by the loop.</para>
/// </summary>
internal sealed class FairScheduler(AdmissionWindow window)
{
    /// <summary>How long a round may start requests. A write needs several rounds on several nodes.</summary>
    public const long SliceMicros = 1_000;

    public const long TurnUnits = 1024;

    /// <summary>A flow with less than this in flight is light. It covers a pipeline of 16 writes.</summary>
    public const long LightUnits = 16 * RequestUnits.Write;

    /// <summary>How far a light flow may be ahead of the others.</summary>
    private const long LeadUnits = 4 * LightUnits;

    /// <summary>Light flows alone may cause this multiple of the target latency, unless there are tenants.</summary>
    private const double LightLatenessMax = 4;

    private const long MemoryMicros = 1_000_000;
    private const long LongRoundMemoryMicros = 20_000;

    // Every lane with waiting flows is in one of these.
    private readonly List<Lane> _ready = [];
    private readonly List<Lane> _limited = [];

    private double _virtualTime;
    private Flow? _lastAsker;
    private long _sharedUntilMicros;
    private long _busyUntilMicros;

    public AdmissionWindow Window => window;

    public bool HasTenants { get; set; }

    /// <summary>The latest time that the scheduler has been given.</summary>
    public long NowMicros { get; private set; }

    public bool HasWaiting => _ready.Count + _limited.Count > 0;

    /// <summary>Whether <see cref="Next"/> is worth calling now.</summary>
    public bool IsDue => _ready.Count > 0 && HasRoom();

    /// <summary>When <see cref="Next"/> is worth calling again, unless a reply comes first.</summary>
    public long DueMicros
    {
        get
        {
            var micros = _ready.Count > 0 ? window.EpochEndMicros : long.MaxValue;
            foreach (var lane in _limited)
                micros = Math.Min(micros, lane.ResumeMicros);
            return micros;
        }
    }

    /// <summary>A single connection delays nobody on this loop, so only the limits of its pipeline apply.</summary>
    private bool IsShared => NowMicros < _sharedUntilMicros;

    public void Advance(long nowMicros)
    {
        if (nowMicros > NowMicros)
            window.Advance(NowMicros = nowMicros);
    }

    /// <summary>Gives a flow that is not waiting a new grant, if it may have one at once.</summary>
    public bool TryGrant(Flow flow, long roundStartMicros)
    {
        if (_lastAsker is not null && _lastAsker != flow)
            _sharedUntilMicros = NowMicros + MemoryMicros;
        _lastAsker = flow;
        var (lane, allowance) = (flow.Lane, flow.Lane.Budget.AllowanceAt(NowMicros, flow));
        if (allowance.Units == 0 || IsStalled(flow) || WouldTakeAwaitedTokens(flow))
            return false;
        var hasTime = NowMicros - roundStartMicros < SliceMicros;
        if (!hasTime)
            _busyUntilMicros = NowMicros + LongRoundMemoryMicros;
        var isUncontended = _ready.Count == 0 && lane.Waiting.Count == 0;
        var isSaturated = HasTenants && !window.IsBulkOnly
            ? window.Lateness > 1 || NowMicros < _busyUntilMicros
            : window.Lateness > LightLatenessMax;
        // What a flow uses while there is enough for all, or for all of its tenant, is not held against it later.
        if (isUncontended && !isSaturated)
            CatchUp(flow, allowance);
        else if (IsAhead(lane, allowance))
            return false;
        else if (lane.Waiting.Count == 0 && !isUncontended)
            lane.VirtualTime = Math.Max(lane.VirtualTime, flow.Tag);
        else if (flow.Tag - lane.VirtualTime > LeadUnits)
            return false;
        var usesWindow = isUncontended && hasTime && HasRoom();
        if (!usesWindow && (flow.InFlight >= LightUnits || flow.GrantedRoundMicros == roundStartMicros))
            return false;
        Give(flow, allowance, roundStartMicros, usesWindow);
        return true;
    }

    /// <summary>Lets a flow wait for its turn. A stalled flow must instead ask again when it has a reply.</summary>
    public void Enqueue(Flow flow)
    {
        Invariant.Check(!flow.IsWaiting, "a flow waits only once");
        if (IsStalled(flow))
            return;
        var lane = flow.Lane;
        ForgetIdleTime(flow);
        lane.Waiting.Enqueue(flow, flow.Tag);
        flow.IsWaiting = true;
        if (lane.Waiting.Count == 1)
            (TryLimit(lane, lane.Budget.AllowanceAt(NowMicros, flow)) ? _limited : _ready).Add(lane);
    }

    /// <summary>Ends the wait of the flow whose turn it is, and gives it a grant.</summary>
    public Flow? Next(long roundStartMicros)
    {
        for (var i = _limited.Count - 1; i >= 0; i--)
        {
            if (_limited[i].ResumeMicros <= NowMicros)
                Move(_limited[i], _limited, _ready);
        }
        if (ChooseLane(out var allowance) is not { } lane || !HasRoom())
            return null;
        var flow = lane.Waiting.Dequeue();
        flow.IsWaiting = false;
        if (lane.Waiting.Count == 0)
            _ready.Remove(lane);
        CatchUp(flow, allowance);
        Give(flow, allowance, roundStartMicros, usesWindow: true);
        window.Weight += (lane.Budget.RelativeWeight - window.Weight) / 16;
        return flow;
    }

    /// <summary>Charges what a flow has used under its grant, of which some units are still in flight.</summary>
    public void Charge(Flow flow, long units, long inFlightUnits)
    {
        ForgetIdleTime(flow);
        flow.Tag += units;
        // New flows start at the virtual time, so a stream of them would stop it, and starve the flows that are ahead.
        if (flow.IsNew)
            flow.Lane.VirtualTime += (double)units / (flow.Lane.Waiting.Count + 1);
        flow.IsNew = false;
        if (!flow.Grant.IsReserved)
            flow.Lane.Tag += units / flow.Lane.Budget.Weight;
        if (flow.InFlight == 0)
            flow.ProgressMicros = NowMicros;
        flow.InFlight += inFlightUnits;
        if (flow.Grant.UsesWindow && inFlightUnits > 0)
            window.Add(ref flow.Claim, inFlightUnits);
    }

    /// <summary>Units of the flow are no longer in flight.</summary>
    public void Release(Flow flow, long units)
    {
        Invariant.Check(units <= flow.InFlight, "only units in flight are released");
        (flow.InFlight, flow.ProgressMicros) = (flow.InFlight - units, NowMicros);
        window.Release(ref flow.Claim, units);
    }

    /// <summary>For a flow whose connection has closed.</summary>
    public void Remove(Flow flow)
    {
        Release(flow, flow.InFlight);
        if (_lastAsker == flow)
            _lastAsker = null;
        if (!flow.IsWaiting)
            return;
        flow.IsWaiting = false;
        flow.Lane.Waiting.Remove(flow, out _, out _);
        if (flow.Lane.Waiting.Count == 0 && !_ready.Remove(flow.Lane))
            _limited.Remove(flow.Lane);
    }

    /// <summary>Ends every wait without a grant. The flows must then use new lanes.</summary>
    public List<Flow> Reset()
    {
        var flows = _ready.Concat(_limited)
            .SelectMany(lane => lane.Waiting.UnorderedItems, (_, item) => item.Element).ToList();
        flows.ForEach(flow => flow.IsWaiting = false);
        _ready.Clear();
        _limited.Clear();
        (_virtualTime, window.Weight) = (0, 1);
        return flows;
    }

    private static void Move(Lane lane, List<Lane> from, List<Lane> to)
    {
        from.Remove(lane);
        to.Add(lane);
    }

    private static bool WouldTakeAwaitedTokens(Flow flow) =>
        flow.Lane.Waiting.TryPeek(out _, out var first) && flow.Lane.Budget.BurstUnits > 0 && flow.StartTag >= first;

    private bool HasRoom() => !IsShared || window.HasRoom();

    /// <summary>More requests would only wait behind the overdue ones, and take the room of other flows.</summary>
    private bool IsStalled(Flow flow) =>
        flow.InFlight >= LeadUnits && IsShared && NowMicros - flow.ProgressMicros > window.OverdueMicros;

    private bool IsAhead(Lane lane, Allowance allowance) =>
        HasTenants && !allowance.IsReserved && (lane.Tag - _virtualTime) * lane.Budget.Weight > 2 * TurnUnits;

    private void CatchUp(Flow flow, Allowance allowance)
    {
        flow.Lane.VirtualTime = Math.Max(flow.Lane.VirtualTime, flow.Tag);
        if (!allowance.IsReserved)
            _virtualTime = Math.Max(_virtualTime, flow.Lane.Tag);
    }

    private void ForgetIdleTime(Flow flow)
    {
        var lane = flow.Lane;
        flow.Tag = flow.StartTag;
        lane.Tag = Math.Max(lane.Tag, _virtualTime - (2 * AdmissionWindow.UnitsUsual / lane.Budget.Weight));
    }

    private bool TryLimit(Lane lane, Allowance allowance)
    {
        if (allowance.Units == 0)
            lane.ResumeMicros = NowMicros + allowance.WaitMicros;
        return allowance.Units == 0;
    }

    private Lane? ChooseLane(out Allowance chosen)
    {
        (Lane? best, chosen) = (null, default);
        for (var i = _ready.Count - 1; i >= 0; i--)
        {
            var (lane, allowance) = (_ready[i], _ready[i].Budget.AllowanceAt(NowMicros, _ready[i].Waiting.Peek()));
            if (TryLimit(lane, allowance))
                Move(lane, _ready, _limited);
            else if (best is null
                || (allowance.IsReserved == chosen.IsReserved ? lane.Tag <= best.Tag : allowance.IsReserved))
                (best, chosen) = (lane, allowance);
        }
        return best;
    }

    private void Give(Flow flow, Allowance allowance, long roundStartMicros, bool usesWindow)
    {
        flow.GrantedRoundMicros = roundStartMicros;
        flow.Grant = new Grant
        {
            Units = Math.Min(allowance.Units, usesWindow ? TurnUnits : LightUnits),
            InFlightUnits = !usesWindow ? LightUnits - flow.InFlight : IsShared ? window.Limit / 2 : TurnUnits,
            UsesWindow = usesWindow,
            IsReserved = allowance.IsReserved,
            IsExcess = allowance.IsExcess,
        };
    }
}
