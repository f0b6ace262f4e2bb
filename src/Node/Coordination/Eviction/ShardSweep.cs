using System.Buffers;
using System.Buffers.Text;
using System.Runtime.ExceptionServices;
using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Coordination.Eviction;

/// <summary>Cycles through the keys of a shard on its leader, like the hand of the CLOCK algorithm, and evicts those
/// above the threshold through the log, one entry at a time. Owned by the loop.</summary>
internal sealed class ShardSweep(ReplicaHost host, ReplicaGroup group, EvictionCoordinator coordinator)
    : IRecordVisitor, IRequestOwner
{
    private const int RecordsPerStepMax = 4096;
    private const int RecordsPerScanMax = 64;
    private const int EntryBytesMax = 256 << 10;

    private readonly Random _random = new((int)(host.NextSeed() >> 33));
    private readonly List<int> _ratings = [];
    private ClientRequest? _request;
    private (IKeyValueStore? Store, KeyCursor Cursor) _hand;
    private (LogIndex Index, Term Term) _proposed;
    private (ulong Version, long Ms) _now;
    private double _creditBytes;
    private double _proposedKeyBytes;
    private int _records;

    public bool IsGone => false;

    private IKeyValueStore Store => group.Shard!.Store;

    private double MeanKeyBytes => (double)Store.LiveBytes / Math.Max(1, Store.KeyCount);

    /// <summary>Without the change streams, which are never evicted.</summary>
    private double MeanCountedBytes => (double)group.Counted.LiveBytes / Math.Max(1, Store.KeyCount);

    private bool CanPropose => !group.Stopped && !group.IsBroken && group.IsReadyLeader && group.IsServing
        && !group.Raft.IsTransferring && !group.Applier.IsBusy
        && (group.Raft.Term != _proposed.Term || group.Raft.AppliedIndex >= _proposed.Index);

    /// <summary>Returns the number of records that it has examined on the loop.</summary>
    public int Step()
    {
        if (!CanPropose || (host.Memory.Policy.IsVolatile ? Store.ExpiringCount : Store.KeyCount) == 0)
            return 0;
        // Shards with a few large keys must not all examine their first one at the same moment.
        if (_hand.Store != Store)
            (_hand, _creditBytes) = ((Store, default), -_random.NextDouble() * MeanKeyBytes);
        _creditBytes = Math.Clamp(_creditBytes, -Store.LiveBytes, 0) + (Pressure() * Store.LiveBytes);
        if (_creditBytes <= 0)
            return 0;
        var machine = group.Shard!.Commands;
        _now = (machine.VersionAt(group.Raft.AppliedIndex.Value + 1), machine.TimeAt(host.Clock.WallMs));
        if (!Store.IsInMemory)
        {
            group.Applier.RunInBackground(Scan, End);
            return 0;
        }
        try
        {
            Scan();
            End(failure: null);
        }
        catch (StorageCorruptException corruption)
        {
            End(corruption);
        }
        return _records;
    }

    public void Visit(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
        => VisitKey(space, key, value.Length, expireAtMs, sequence);

    public void VisitKey(KeySpace space, ReadOnlySpan<byte> key, int valueBytes, long expireAtMs, ulong sequence)
    {
        _records++;
        var (policy, version) = (host.Memory.Policy, RecordTag.VersionOf(sequence));
        var isKey = space.Kind == KeySpace.User;
        // Keys that cannot be evicted use no credit, or eviction would be slow when they are the majority.
        if (isKey && (policy.Order == EvictionOrder.None || (policy.IsVolatile && expireAtMs == 0)))
            return;
        _creditBytes -= key.Length + valueBytes;
        if (!isKey || group.Shard!.Commands.Outboxes.Destinations.Contains(space.Database, key))
            return;
        var use = coordinator.Accesses.Find(space.Database, key);
        _ratings.Add(ColdnessScale.Rate(policy.Order, use, (long)(_now.Version - version), expireAtMs - _now.Ms));
        if (_ratings[^1] + _random.NextDouble() < coordinator.Threshold || _request?.PayloadBytes > EntryBytesMax)
            return;
        (_request ??= NewRequest()).Arguments.Add(key);
        _request.Arguments.Add(new KeyVersion(space.Database, version).Argument);
    }

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        if (replyBytes <= 0 || !Utf8Parser.TryParse(request.Reply.Written[1..], out long count, out _))
            return;
        host.Memory.CountEvicted(count);
        group.Shard!.Meter.AddEvicted((long)(count * _proposedKeyBytes));
    }

    /// <summary>A replica that lags does not count. It would keep asking until the others had evicted everything.
    /// </summary>
    private double Pressure()
    {
        var (raft, pressure) = (group.Raft, coordinator.PressureOf(host.Options.Node));
        foreach (var voter in raft.Configuration.Voters)
        {
            if (raft.TryGetProgress(voter, out var progress) && progress.Match.Value > 0
                && (_proposed.Term != raft.Term || progress.Match >= _proposed.Index))
                pressure = Math.Max(pressure, coordinator.PressureOf(ReplicaHost.NodeOf(voter)));
        }
        return pressure;
    }

    /// <summary>May run in the background.</summary>
    private void Scan()
    {
        (_request, _records) = (null, 0);
        _ratings.Clear();
        do
        {
            var records = (int)Math.Clamp(_creditBytes / MeanKeyBytes, 1, RecordsPerScanMax);
            _hand.Cursor = Store.ScanKeys(_hand.Cursor, records, this);
        }
        while (_hand.Cursor != default && _creditBytes > 0 && ++_records < RecordsPerStepMax);
    }

    private ClientRequest NewRequest()
    {
        var request = new ClientRequest(this);
        request.Prepare(protocol: 2);
        request.Arguments.Add(EvictCommand.Name);
        request.Spec = ShardCommands.Table.Find(EvictCommand.Name)!;
        (request.IsWrite, request.Level, request.ShardId) = (true, CommandLevel.Release12, (int)group.Id);
        return request;
    }

    /// <summary>The entry bypasses the dispatcher, where it could wait behind a script.</summary>
    private void End(Exception? failure)
    {
        if (failure is StorageCorruptException corruption)
            host.Damage.Report(group, corruption);
        else if (failure is not null)
            ExceptionDispatchInfo.Throw(failure);
        coordinator.Report(_ratings);
        if (failure is not null || _request is null || !CanPropose)
            return;
        var (batch, payload) = (new ClientBatch(host.Clock), new ArrayBufferWriter<byte>(_request.PayloadBytes));
        batch.Requests.Add(_request);
        ShardStateMachine.Encode(batch.Requests, _now.Ms, payload);
        if (group.Propose(payload.WrittenSpan.ToArray(), batch, out var index) == ProposeResult.Ok)
            (_proposed, _proposedKeyBytes) = ((index, group.Raft.Term), MeanCountedBytes);
    }
}
