using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Interfaces.Server.Admission;

/// <summary>Runs the <see cref="FairScheduler"/> of one loop, and visits the connections whose turn has come. It does
/// so after the loop has served its sockets, so other nodes and light clients go first. Owned by the loop.</summary>
internal sealed class LoopAdmission(NodeAdmission node, IEventLoop loop, RespServerOptions options) : ILoopItem
{
    private readonly Dictionary<Tenant, Lane> _lanes = [];
    private TenantDirectory? _tenants;
    private ITimer? _timer;
    private long _timerMicros = long.MaxValue;
    private bool _isPosted;

    public FairScheduler Scheduler { get; } = new(new AdmissionWindow(() => options.Clock.WallMs));

    public BulkWatch Watch { get; } = node.Watch;

    /// <summary>The current tenants. When they have changed, all waiting connections ask again.</summary>
    public TenantDirectory FollowTenants()
    {
        if (node.Tenants != _tenants || _tenants is null)
            Adopt(node.Tenants);
        return _tenants;
    }

    public Lane LaneOf(Tenant tenant) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_lanes, tenant, out _) ??= new Lane(node.Refresh(tenant));

    /// <summary>Makes sure that the waiting connections get their turns.</summary>
    public void Schedule()
    {
        if (Scheduler.Window.IsBulkOnly)
            Scheduler.Window.IsBulkOnly = Watch.IsBulkOnly(Scheduler.NowMicros);
        if (_isPosted || !Scheduler.HasWaiting)
            return;
        if (_isPosted = Scheduler.IsDue)
            loop.Post(this);
        else if (Scheduler.DueMicros < _timerMicros)
            SetTimer(Scheduler.DueMicros);
    }

    public void Run()
    {
        _isPosted = true;
        FollowTenants();
        Scheduler.Advance(options.Clock.MonotonicMicros);
        Watch.OnWaiting(Scheduler.NowMicros);
        Scheduler.Window.IsBulkOnly = Watch.IsBulkOnly(Scheduler.NowMicros);
        var endMicros = Scheduler.NowMicros + FairScheduler.SliceMicros;
        while (Scheduler.NowMicros < endMicros && Scheduler.Next(loop.RoundStartMicros) is ConnectionAdmission next)
            next.TakeTurn();
        _isPosted = false;
        Schedule();
    }

    [MemberNotNull(nameof(_tenants))]
    private void Adopt(TenantDirectory tenants)
    {
        (_tenants, Scheduler.HasTenants) = (tenants, tenants.HasTenants);
        _lanes.Clear();
        foreach (var flow in Scheduler.Reset())
            ((ConnectionAdmission)flow).Connection.Post();
    }

    private void SetTimer(long dueMicros)
    {
        var never = Timeout.InfiniteTimeSpan;
        _timerMicros = dueMicros;
        _timer ??= options.Timers.CreateTimer(alarm => loop.Post((Alarm)alarm!), new Alarm(this), never, never);
        _timer.Change(TimeSpan.FromMilliseconds(1 + (Math.Max(0, dueMicros - Scheduler.NowMicros) / 1000)), never);
    }

    private sealed class Alarm(LoopAdmission owner) : ILoopItem
    {
        public void Run()
        {
            owner._timerMicros = long.MaxValue;
            if (!owner._isPosted)
                owner.Run();
        }
    }
}
