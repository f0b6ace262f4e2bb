using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Interfaces.Server.Admission;

/// <summary>Admits the requests of one connection, and counts their units. A request only adds to a few fields here,
/// and the scheduler sees the sums once per grant. Owned by the connection's loop.</summary>
internal sealed class ConnectionAdmission(RespConnection connection, LoopAdmission loop) : Flow
{
    /// <summary>Enough for the handshake of a client library, and for its health checks.</summary>
    private const int FreeCommandsPerSecond = 16;

    /// <summary>For this long after a deep pipeline, a few requests are probably only its tail.</summary>
    private const long BulkMicros = 1_000_000;

    /// <summary>A shorter wait for a turn is part of being served.</summary>
    private const long DelayMicrosMin = 200_000;

    private readonly ConnectionSession _session = connection.Session;
    private readonly FairScheduler _scheduler = loop.Scheduler;
    private TenantDirectory? _tenants;
    private Account? _account;
    private Tenant _tenant = null!;

    // Null unless the policy has tenants.
    private TenantMeter? _meter;
    private string? _refusal;
    private RefusedPipeline? _refused;
    private bool _hasPipelined;

    // Under a maximum rate, a pipeline must not start many requests before their cost is known. The limit grows while
    // they turn out to be cheap.
    private int _openEnded;
    private int _openEndedMax = 1;

    private long _grantEndMicros;
    private long _waitStartMicros;
    private long _waitedMicros;
    private int _freeCommands = FreeCommandsPerSecond;
    private bool _isFree;
    private bool _hasUsedKeys;
    private long _bulkUntilMicros;

    // Not settled yet. Unpaid units count for fairness, but not against the tenant's rates.
    private long _usedUnits;
    private long _unpaidUnits;
    private long _startedUnits;
    private long _endedUnits;

    /// <summary>Of the commands since MULTI, which take effect with the one that ends the transaction.</summary>
    private int _queuedUnits;

    public RespConnection Connection => connection;

    /// <summary>A write has been refused, and its pipeline may not have ended yet.</summary>
    public bool IsRefusing => _refused is not null;

    /// <summary>The next request waits for its tenant's rate, or unusually long for its turn.</summary>
    public bool IsDelayed => IsWaiting
        && (Lane.ResumeMicros > _waitStartMicros || WaitMicrosAt(_session.Server.NowMicros) > DelayMicrosMin);

    /// <summary>How long the connection has been waiting for its turn.</summary>
    public long WaitMicrosAt(long nowMicros) => IsWaiting ? nowMicros - _waitStartMicros : 0;

    /// <summary>Whether the next request may start. If not, the connection is visited when that may have changed.
    /// </summary>
    /// <param name="command">Null if it is unknown, or has not been read yet.</param>
    public bool TryAdmit(CommandSpec? command) => (Grant.Units > 0 && _session.Account == _account) || Ask(command);

    /// <summary>Dispatches a request that has been admitted.</summary>
    public void Start(ClientRequest request, CommandSpec? command, long nowMicros)
    {
        var called = command is { Subcommands: [] } ? command : AllCommands.Table.Resolve(request.Arguments.List);
        var units = RequestUnits.Of(called, request.Arguments);
        var refusal = _meter is not null || _isFree ? ApplyQuota(request, called, ref units) : null;
        CommandDispatcher.Dispatch(_session, request, command, refusal);
        _usedUnits += units;
        _hasUsedKeys |= called is { RunsOnShard: true };
        Grant.Units = nowMicros > _grantEndMicros ? 0 : Grant.Units - Math.Max(1, units);
        if (_session.Transaction.IsOpen)
            (_queuedUnits, units) = ((int)Math.Min((long)_queuedUnits + units, int.MaxValue / 2), 0);
        else
            (_queuedUnits, units) = (0, _queuedUnits + units);
        request.Connection.Units = units;
        // A blocked command costs nothing while it waits, and a run of reads is answered within this visit.
        if (request.IsDone || _session.Submitter.RunLength > 0 || _session.IsHeld)
            return;
        request.Connection.IsInFlight = true;
        _startedUnits += units;
        if ((Grant.InFlightUnits -= units) <= 0)
            Grant.Units = 0;
    }

    public void OnAnswered(ClientRequest request, long nowMicros)
    {
        var (units, replyUnits) = (request.Connection.Units, UnitsOfAnswer(request));
        var micros = nowMicros - request.Connection.ReceivedMicros;
        _usedUnits += replyUnits;
        Grant.Units -= replyUnits;
        if (request.Connection.IsInFlight)
        {
            _endedUnits += units;
            if (request.Connection.ReceivedMicros < connection.Loop.RoundStartMicros && !request.IsError)
                _scheduler.Window.Sample(units, micros, request.IsWrite);
        }
        if (request.Connection.IsOpenEnded)
            EndOpenEnded(units + replyUnits);
        if (_meter is null || units + replyUnits == 0)
            return;
        _meter.AddServed(request.ShardId, units + replyUnits);
        if (_session.Blocked is null)
            _meter.Latency.Record(micros);
    }

    /// <summary>A request that completes after its client has left is still paid for.</summary>
    public void OnDiscarded(ClientRequest request)
    {
        if (_meter is null)
            return;
        Lane.Budget.Spend(request.CausedUnits, isReserved: false);
        _meter.AddServed(request.ShardId, (long)request.Connection.Units + request.CausedUnits);
    }

    /// <summary>Is called while <see cref="IsRefusing"/>, when all that has arrived is answered. Returns false if the
    /// replies must not be sent yet.</summary>
    public bool TryEndRefusal()
    {
        if (_hasPipelined && _refused!.TryAwaitRest())
            return false;
        EndRefusal();
        return true;
    }

    /// <summary>The scheduler has ended the wait with a grant.</summary>
    public void TakeTurn()
    {
        (_waitedMicros, _isFree) = (_scheduler.NowMicros - _waitStartMicros, false);
        _grantEndMicros = _scheduler.NowMicros + FairScheduler.SliceMicros;
        connection.Visit();
    }

    public void EndVisit()
    {
        Settle();
        if (_hasUsedKeys && !IsWaiting && _scheduler.NowMicros >= _bulkUntilMicros)
            loop.Watch.OnLightClient(_scheduler.NowMicros);
        (Grant.Units, _hasUsedKeys) = (0, false);
        loop.Schedule();
    }

    public void OnSecond() => _freeCommands = FreeCommandsPerSecond;

    public void Close()
    {
        EndRefusal();
        _scheduler.Remove(this);
        loop.Schedule();
    }

    /// <summary>These neither read nor change data, and clients need them to connect and to check the node.</summary>
    private static bool IsControl(CommandSpec? command) =>
        command is (ServerCommand or { Subcommands: [_, ..] }) and { Group: "connection" or "server" or "cluster" };

    private static long UnitsOfAnswer(ClientRequest request) =>
        request.Connection.IsFree ? 0 : (long)RequestUnits.OfReply(request.Reply.Length) + request.CausedUnits;

    private bool Ask(CommandSpec? command)
    {
        var tenants = loop.FollowTenants();
        if (IsWaiting || _openEnded >= _openEndedMax)
            return false;
        Settle();
        if (tenants != _tenants || _session.Account != _account)
            JoinTenant(tenants);
        _grantEndMicros = _scheduler.NowMicros + FairScheduler.SliceMicros;
        _isFree = false;
        if (_scheduler.TryGrant(this, connection.Loop.RoundStartMicros))
            return true;
        _isFree = IsControl(command) && _freeCommands > 0;
        Grant = new Grant { Units = _isFree ? 1 : 0 };
        if (_isFree)
            return true;
        _waitStartMicros = _scheduler.NowMicros;
        _scheduler.Enqueue(this);
        return false;
    }

    private void JoinTenant(TenantDirectory tenants)
    {
        (_tenants, _account, _refusal) = (tenants, _session.Account, null);
        var tenant = _account is null ? tenants.Default : tenants.OfUser(_account.Name);
        if (tenant != _tenant)
            EndRefusal();
        _tenant = tenant;
        _meter = tenants.HasTenants ? _tenant.MeterOf(connection.Loop.Index) : null;
        if (loop.LaneOf(_tenant) is var lane && lane != Lane)
            (Lane, Tag, IsNew) = (lane, 0, true);
    }

    /// <summary>Returns the error if the request is refused.</summary>
    private string? ApplyQuota(ClientRequest request, CommandSpec? command, ref int units)
    {
        if (_isFree || (IsControl(command) && _freeCommands > 0 && units <= RequestUnits.Write))
        {
            (request.Connection.IsFree, units) = (true, 0);
            _freeCommands--;
            return null;
        }
        if (Lane.Budget.BurstUnits == 0)
            return null;
        _hasPipelined |= IsRefusing || InFlight + _startedUnits > _endedUnits;
        if ((Grant.IsExcess || IsRefusing) && Waive(command, ref units) is { } refusal)
            return refusal;
        request.Connection.IsOpenEnded = command is not null
            && (!_session.Transaction.IsOpen || command.Has(CommandFlags.NotQueued))
            && RequestUnits.IsOpenEnded(command, request.Arguments.List);
        if (request.Connection.IsOpenEnded && ++_openEnded >= _openEndedMax)
            Grant.Units = 0;
        return null;
    }

    private void EndOpenEnded(long units)
    {
        var wasFull = _openEnded-- >= _openEndedMax;
        var affordable = Lane.Budget.BurstUnits / Math.Max(1, units);
        _openEndedMax = (int)Math.Clamp(affordable, 1, wasFull ? 2 * _openEndedMax : _openEndedMax);
    }

    private void EndRefusal()
    {
        _refused?.End();
        _refused = null;
    }

    /// <summary>Decides about a request that the tenant's rate does not cover, and returns its error if it is refused.
    /// A client that pipelines relies on commands such as SELECT and MULTI, so those are never refused. A transaction
    /// is refused only at its first command, or else a large one could never succeed.</summary>
    private string? Waive(CommandSpec? command, ref int units)
    {
        if (_session.Transaction.Queue.Count > 0)
            return null;
        var publishes = command is { Name: "publish" or "spublish" };
        var isRefused = command is not (null or ServerCommand) || command is { Group: "generic" } || publishes;
        if (isRefused)
            _meter?.AddRefused(units);
        if (isRefused && (command!.IsWrite || command.IsScript || publishes || _session.Transaction.IsOpen))
            _refused ??= new RefusedPipeline(connection, _scheduler.NowMicros);
        units = 0;
        _unpaidUnits++;
        return !isRefused ? null : _refusal ??= FormattableString.Invariant(
            $"SHARDSTORE.THROTTLED tenant '{_tenant.Name}' exceeds its {_tenant.Rules.UnitsMax} units/s; retry later");
    }

    private void Settle()
    {
        _scheduler.Advance(Math.Max(connection.Loop.RoundStartMicros, _session.LastUsedMicros));
        if (_waitedMicros > 0 || _usedUnits > FairScheduler.LightUnits || InFlight > FairScheduler.LightUnits)
            _bulkUntilMicros = _scheduler.NowMicros + BulkMicros;
        if (_waitedMicros > 0)
            _meter?.AddDelayed(_usedUnits, _waitedMicros);
        if (_usedUnits + _unpaidUnits + _startedUnits > 0)
        {
            _scheduler.Charge(this, _usedUnits + _unpaidUnits, _startedUnits);
            Lane.Budget.Spend(_usedUnits, Grant.IsReserved);
        }
        if (_endedUnits > 0)
            _scheduler.Release(this, _endedUnits);
        _usedUnits = _unpaidUnits = _startedUnits = _endedUnits = _waitedMicros = 0;
    }
}
