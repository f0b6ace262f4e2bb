using ShardStore.Balancer;
using ShardStore.Node.Interfaces.Server.Admission;

namespace ShardStore.Node.Tests.Admission;

/// <summary>Schedulers whose requests pass one shared queue of a fixed speed, and then a fixed delay. Time is virtual.
/// </summary>
internal sealed class ModelCluster
{
    public const long UnitsPerSecond = 200_000;

    private const long RoundMicros = 500;

    private readonly Random _random = new(1);
    private readonly List<ModelClient> _clients = [];
    private readonly Dictionary<(int Loop, string Tenant), Lane> _lanes = [];
    private readonly Queue<(ModelClient Client, long StartMicros, long EndMicros)> _inFlight = new();
    private long _busyUntilMicros;

    public ModelCluster(int loops = 1) => Loops =
        [.. Enumerable.Range(0, loops).Select(_ => new FairScheduler(new AdmissionWindow(() => NowMicros / 1000)))];

    public FairScheduler[] Loops { get; }

    public long NowMicros { get; private set; } = 1_000_000;

    /// <summary>The time that a request spends on the disk and the network.</summary>
    public long DelayMicros { get; set; } = 1_000;

    /// <summary>Adds connections that always have that many requests to send or in flight.</summary>
    public ModelClient[] Add(int count, int depth, TenantRules? tenant = null, int units = 4, int loop = 0)
    {
        var rules = tenant ?? TenantRules.Default;
        Loops[loop].HasTenants |= tenant is not null;
        if (!_lanes.TryGetValue((loop, rules.Name), out var lane))
        {
            _lanes[(loop, rules.Name)] = lane = new Lane(new TenantBudget());
            lane.Budget.Set(rules, new RateShare(rules.ReservedUnits, rules.UnitsMax));
        }
        ModelClient[] added =
            [.. Enumerable.Range(0, count).Select(_ => new ModelClient(Loops[loop], depth, units) { Lane = lane })];
        _clients.AddRange(added);
        return added;
    }

    public void Stall(long micros) => (NowMicros, _busyUntilMicros) = (NowMicros + micros, _busyUntilMicros + micros);

    /// <summary>The clients' figures afterward cover only this run.</summary>
    public void Run(double seconds)
    {
        _clients.ForEach(client => (client.UnitsPerSecond, client.MicrosMax, client.Waits) = (0, 0, 0));
        for (var endMicros = NowMicros + (seconds * 1e6); NowMicros < endMicros;)
        {
            NowMicros += _random.NextInt64(RoundMicros / 2, 3 * RoundMicros / 2);
            Array.ForEach(Loops, loop => loop.Advance(NowMicros));
            while (_inFlight.TryPeek(out var request) && request.EndMicros <= NowMicros)
                Answer(_inFlight.Dequeue().Client, NowMicros - request.StartMicros, seconds);
            foreach (var client in _clients)
                Visit(client);
            foreach (var loop in Loops)
            {
                while (loop.Next(NowMicros) is ModelClient client)
                    Visit(client);
            }
        }
    }

    private static void Answer(ModelClient client, long micros, double seconds)
    {
        client.Loop.Window.Sample(client.Units, micros, isWrite: true);
        client.Loop.Release(client, client.Units);
        client.UnitsPerSecond += client.Units / seconds;
        client.MicrosMax = Math.Max(client.MicrosMax, micros);
    }

    private void Visit(ModelClient client)
    {
        while (!client.IsWaiting && client.InFlight < client.Depth * client.Units)
        {
            if (client.Grant.Units <= 0 && !client.Loop.TryGrant(client, NowMicros))
            {
                client.Waits++;
                client.Loop.Enqueue(client);
                break;
            }
            client.Loop.Charge(client, client.Units, client.Units);
            client.Lane.Budget.Spend(client.Units, client.Grant.IsReserved);
            client.Grant.InFlightUnits -= client.Units;
            client.Grant.Units = client.Grant.InFlightUnits > 0 ? client.Grant.Units - client.Units : 0;
            if (client.IsStuck)
                continue;
            _busyUntilMicros = Math.Max(_busyUntilMicros, NowMicros) + (client.Units * 1_000_000 / UnitsPerSecond);
            _inFlight.Enqueue((client, NowMicros, _busyUntilMicros + DelayMicros));
        }
        client.Grant.Units = 0;
    }
}

internal sealed class ModelClient(FairScheduler loop, int depth, int units) : Flow
{
    public FairScheduler Loop => loop;
    public int Depth => depth;
    public long Units => units;

    /// <summary>Its requests are never answered.</summary>
    public bool IsStuck { get; set; }

    public double UnitsPerSecond { get; set; }
    public long MicrosMax { get; set; }
    public int Waits { get; set; }
}
