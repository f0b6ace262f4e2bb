using ShardStore.Resp;
using ShardStore.Simulation.World;
using ShardStore.Tests.Histories;

namespace ShardStore.Simulation.Clients;

/// <summary>Draws requests across shards that read and renew leases, which are keys with a unique value and a short
/// TTL. A lease that a client has seen to be gone must never be seen again.</summary>
internal sealed class LeaseWorkload(SimulatedWorld world)
{
    /// <summary>The arguments are the TTL, the value for a new lease, and the keys.</summary>
    private const string Renew = """
        local values = {}
        for i = 3, #ARGV do
          if redis.call('pexpire', ARGV[i], ARGV[1] * i) == 0 then
            redis.call('set', ARGV[i], ARGV[2], 'px', ARGV[1] * i)
          end
          values[i - 2] = redis.call('get', ARGV[i])
        end
        return values
        """;

    private const string ListAndRenew = "redis.call('keys', 'lease-*') " + Renew;

    private readonly string[] _keys = [.. Enumerable.Range(world.Random.Next(100), 8).Select(i => $"lease-{i}")];
    private readonly List<Sighting> _sightings = [];
    private int _lastValue;

    public string PickKey() => _keys[world.Random.Next(_keys.Length)];

    public DrawnRequest Draw()
    {
        string[] some = [.. _keys.Where(_ => world.Chance(0.6)).DefaultIfEmpty(PickKey())];
        string[] renewal = ["0", $"{world.Between(2, 30)}", $"{++_lastValue}", .. some];
        return world.Random.Next(100) switch
        {
            < 4 => Record(["EVAL", ListAndRenew, .. renewal], some),
            < 50 => Record(["EVAL", Renew, .. renewal], some),
            < 70 => Record(["MGET", .. _keys], _keys),
            _ => Read(PickKey()),
        };
    }

    public DrawnRequest Read(string key) => Record(["MGET", key], [key]);

    /// <summary>Returns what records the value that a request, which is sent now, has found.</summary>
    public Action<RespReply> Observe(string key)
    {
        var calledAt = world.NextStamp();
        return value => _sightings.Add(new(key, value.IsNull ? null : value.Text, calledAt, world.NextStamp()));
    }

    public void Check()
    {
        foreach (var lease in _sightings.Where(each => each.Value is not null).GroupBy(each => (each.Key, each.Value)))
        {
            var (first, last) = (lease.Min(each => each.ReturnedAt), lease.Max(each => each.CalledAt));
            var gone = _sightings.FindAll(
                each => each.Key == lease.Key.Key && each.Value != lease.Key.Value && each.CalledAt > first);
            if (gone.Find(each => each.ReturnedAt < last) is { } early)
                SimulatedWorld.Fail($"the lease {lease.Key} was seen at {last}, although it was gone: {early}");
            world.Counters.Count("transactions: expired leases checked", gone.Count > 0 ? 1 : 0);
        }
    }

    private DrawnRequest Record(string[] line, string[] keys)
    {
        var observers = Array.ConvertAll(keys, Observe);
        return new([line], reply =>
        {
            foreach (var (i, value) in (reply?.Items.ToArray() ?? []).Index())
                observers[i](value);
        });
    }

    private sealed record Sighting(string Key, string? Value, long CalledAt, long ReturnedAt);
}
