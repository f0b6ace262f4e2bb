using ShardStore.Node.Shards.Replication;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Control.Scrubbing;

/// <summary>Sees that damaged segments of the log are given up. The log moves what is live away by itself, a bounded
/// part with each commit; this makes sure that there are commits, and that groups checkpoint past what cannot be
/// moved. On the first loop: a node has one log.</summary>
public sealed class LogRepair(ReplicaHosts hosts)
{
    private const long PeriodMicros = 250_000;
    private readonly SortedDictionary<ulong, LogDamage> _known = [];
    private long _nextMicros;
    private int _seen;

    private AppendLog Log => hosts.First.Log;

    public event Action<LogDamage>? Found;

    /// <summary>The segment is deleted.</summary>
    public event Action<LogDamage>? Repaired;

    public void Tick(long nowMicros)
    {
        if (_known.Count > 0 && hosts.First.Pump.Batch.Count == 0)
            hosts.First.Groups[0].RewriteState();
        if (nowMicros < _nextMicros)
            return;
        _nextMicros = nowMicros + PeriodMicros;
        LookForNews();
        foreach (var (stream, position) in _known.Count > 0 ? Log.Unreadable() : [])
        {
            var host = hosts.Of(stream);
            hosts.First.Tell(host, () => host.Group(stream)?.Checkpoints.GiveUpThrough(position));
        }
    }

    private void LookForNews()
    {
        var seen = Log.DamageSeenAfter(_seen);
        _seen += seen.Count;
        foreach (var damage in seen)
        {
            _known[damage.Segment] = damage;
            Found?.Invoke(damage);
        }
        if (_known.Count == 0)
            return;
        foreach (var gone in _known.Keys.Except(Log.Damage.Select(damage => damage.Segment)).ToArray())
        {
            _known.Remove(gone, out var damage);
            Repaired?.Invoke(damage!);
        }
    }
}
