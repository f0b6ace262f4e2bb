using ShardStore.Node.Shards.Replication;
using ShardStore.Storage;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Control.Scrubbing;

/// <summary>Reads what one loop has at rest again when it is told to: the newest checkpoint of each replica, and then
/// the log if that is its part. One piece at a time, in the background, at a rate that leaves the disk to the clients.
/// What it finds goes to the damage board, or is kept by the log itself. Owned by the loop.</summary>
public sealed class Scrubber(ReplicaHost host)
{
    private const int PieceBytes = 256 << 10;
    private readonly Queue<ulong> _groups = new();
    private IScrub? _reading;
    private ReplicaGroup? _group;
    private uint _generation;
    private bool _busy;
    private bool _logIsNext;
    private Action? _done;
    private long _lastTickMicros = host.NowMicros;
    private double _budgetBytes;

    /// <summary>Bytes read again since the start.</summary>
    public long BytesRead { get; private set; }

    public ReplicaHost Host => host;

    private long RateBytes => host.Options.ScrubBytesPerSecond;

    /// <summary>The store that is being read has been deleted or replaced. Its open files still take disk space.
    /// </summary>
    private bool IsStoreGone =>
        _group is { } group && (group.Identity.Generation != _generation || host.Group(group.Id) != group);

    /// <summary>Reads all of it once, then calls <paramref name="done"/>.</summary>
    public void Begin(bool withLog, Action done)
    {
        _logIsNext = withLog;
        _done = done;
        foreach (var group in host.Groups)
            _groups.Enqueue(group.Id);
    }

    public void Tick(long nowMicros)
    {
        if (RateBytes == 0)
            return;
        var elapsed = Math.Max(0, nowMicros - _lastTickMicros) / 1e6;
        _lastTickMicros = nowMicros;
        // What was not used is lost but for one piece, so that a pause is not made up for at once.
        _budgetBytes = Math.Min(Math.Max(PieceBytes, RateBytes / 10.0), _budgetBytes + (elapsed * RateBytes));
        if (!_busy && _budgetBytes > 0 && _done is { } done)
            ReadOn(done);
    }

    private void ReadOn(Action done)
    {
        if (_reading is null && !TryOpenNext())
        {
            _done = null;
            done();
            return;
        }
        var reading = _reading!;
        var read = 0;
        _busy = true;
        host.Background.RunWhenSpare(
            WorkPriority.Upkeep, () => read = reading.Read(PieceBytes), failure => OnRead(read, failure));
    }

    private bool TryOpenNext()
    {
        while (_groups.TryDequeue(out var id))
        {
            if (host.Group(id) is { } group && host.Damage.IsSound(group) && TryOpen(group))
                return true;
        }
        if (!_logIsNext)
            return false;
        _logIsNext = false;
        _group = null;
        _reading = host.Log.OpenScrub();
        return true;
    }

    private bool TryOpen(ReplicaGroup group)
    {
        try
        {
            _reading = group.Machine.Store.OpenScrub();
        }
        catch (StorageCorruptException damage)
        {
            host.Damage.Report(group, damage);
        }
        (_group, _generation) = (group, group.Identity.Generation);
        return _reading is not null;
    }

    private void OnRead(int read, Exception? failure)
    {
        _busy = false;
        _budgetBytes -= read;
        BytesRead += read;
        if (failure is StorageCorruptException damage)
            OnDamage(damage);
        else if (failure is not null)
            host.NoteBackground(_group ?? host.Groups[0], "scrubbing data on disk", failure);
        // The log goes on behind what is damaged; a damaged store is replaced as a whole.
        var goesOn = failure is null ? read > 0 : _group is null && failure is StorageCorruptException;
        if (goesOn && !IsStoreGone)
            return;
        _reading!.Dispose();
        _reading = null;
    }

    private void OnDamage(StorageCorruptException damage)
    {
        if (_group is { } group && !IsStoreGone)
            host.Damage.Report(group, damage);
    }
}
