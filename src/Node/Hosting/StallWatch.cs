using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Hosting;

/// <summary>Names what keeps this node from serving for seconds: says it while it lasts, and records it when it is
/// over. Any thread may look or note, one at a time.</summary>
internal sealed class StallWatch(
    IClock clock, IReadOnlyList<Func<StallWatch.Activity>> activities, Action<string> say, Action<EventFields> record)
{
    /// <summary>What takes longer is a stall. Clients have long noticed, and leases are lost.</summary>
    public const long LongMicros = 2_000_000;

    /// <summary>So long without slow requests, and they are over.</summary>
    private const long QuietMicros = 3_000_000;

    private readonly Activity[] _seen = new Activity[activities.Count];
    private readonly Lock _gate = new();
    private long _lookedMicros;
    private (long WorstMicros, long SeenMicros) _requests;

    /// <summary>Twice a second.</summary>
    public void Look()
    {
        lock (_gate)
        {
            var now = clock.MonotonicMicros;
            if (_lookedMicros != 0 && now - _lookedMicros >= LongMicros)
                End(Stall(EventTypes.ProcessPaused, now - _lookedMicros));
            _lookedMicros = now;
            for (var i = 0; i < _seen.Length; i++)
                Look(ref _seen[i], activities[i](), now);
            if (_requests.WorstMicros != 0 && now - _requests.SeenMicros > QuietMicros)
            {
                End(Stall(EventTypes.RequestsSlow, _requests.WorstMicros));
                _requests = default;
            }
        }
    }

    /// <summary>How long the slowest hundredth of a second's requests took at least.</summary>
    public void NoteRequests(long micros)
    {
        lock (_gate)
        {
            if (micros >= LongMicros)
                _requests = (Math.Max(_requests.WorstMicros, micros), clock.MonotonicMicros);
        }
    }

    /// <param name="said">A stall that has been told, or nothing.</param>
    /// <param name="present">What goes on now.</param>
    /// <param name="now">On the monotonic clock.</param>
    private void Look(ref Activity said, Activity present, long now)
    {
        if (said.SinceMicros != 0 && said.SinceMicros != present.SinceMicros)
        {
            End(Stall(said.Type, now - said.SinceMicros, said.Phase));
            said = default;
        }
        if (said.SinceMicros != 0 || present.SinceMicros == 0 || now - present.SinceMicros < LongMicros)
            return;
        said = present;
        say(EventText.Stall(Stall(present.Type, now - present.SinceMicros, present.Phase), isOver: false));
    }

    private void End(EventFields stall)
    {
        say(EventText.Stall(stall));
        record(stall);
    }

    private static EventFields Stall(string type, long micros, string? phase = null) =>
        new(type) { DurationMs = micros / 1000, Detail = phase };

    /// <param name="Type">The type of the event that is recorded if the activity stalls.</param>
    /// <param name="Phase">What an event loop is doing.</param>
    /// <param name="SinceMicros">When it began; 0: nothing goes on.</param>
    public readonly record struct Activity(string Type, string? Phase, long SinceMicros);
}
