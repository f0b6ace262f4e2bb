using ShardStore.Resp;
using ShardStore.Simulation.World;
using ShardStore.Tests.Histories;

namespace ShardStore.Simulation.Clients;

/// <summary>Increments counters in several shards with WATCH, a read and a transaction. The counters must stay equal,
/// and no increment may be lost. Some transactions also watch a lease, and renew it.</summary>
internal sealed class WatchWorkload(SimulatedWorld world, LeaseWorkload leases)
{
    private readonly string[] _counters = [.. Enumerable.Range(world.Random.Next(100), 3).Select(i => $"watched-{i}")];
    private readonly HashSet<long> _written = [];

    /// <summary>The send function reports whether a request has succeeded.</summary>
    public void Increment(Action<DrawnRequest, Action<bool>> send, Action<bool> done)
    {
        string[] keys = world.Chance(0.5) ? _counters : [.. _counters, leases.PickKey()];
        RespReply[] values = [];
        Then(new([["WATCH", .. keys]], _ => { }), () =>
            Then(new([["MGET", .. keys]], reply => values = reply?.Items.ToArray() ?? []), () =>
                send(Write(keys, values), done)));

        void Then(DrawnRequest request, Action next) => send(request, isAnswered =>
        {
            if (isAnswered)
                next();
            else
                done(false);
        });
    }

    private DrawnRequest Write(string[] keys, RespReply[] values)
    {
        long[] counts = [.. values.Take(_counters.Length).Select(value => value.IsNull ? 0 : long.Parse(value.Text))];
        if (counts.Distinct().Count() > 1)
            SimulatedWorld.Fail($"the watched counters differ: {string.Join(", ", counts)}");
        var (next, lease) = (counts[0] + 1, keys.Length > _counters.Length ? keys[^1] : null);
        var observe = lease is null ? null : leases.Observe(lease);
        string[][] renewal = lease is null ? [] : [["PEXPIRE", lease, "50"], ["GET", lease]];
        return new([.. _counters.Select(key => new[] { "SET", key, $"{next}" }), .. renewal], reply =>
        {
            if (reply is not { } result)
                return;
            world.Counters.Count($"transactions: watches that {(result.IsNull ? "failed" : "held")}");
            if (result.IsNull)
                return;
            if (!_written.Add(next))
                SimulatedWorld.Fail($"two transactions have raised the watched counters to {next}");
            var last = result.Items.Span[^1];
            observe?.Invoke(last);
            if (lease is not null && !values[^1].IsNull && (last.IsNull || last.Text != values[^1].Text))
                SimulatedWorld.Fail($"EXEC succeeded although {lease} changed from {values[^1]} to {last}");
        });
    }
}
