using System.CommandLine;
using ShardStore.Cli.Settings;
using ShardStore.Cli.Tools.Demo;
using ShardStore.Cli.Tools.Demo.Scaling;
using ShardStore.Node;
using static ShardStore.Cli.Settings.SettingKinds;

namespace ShardStore.Cli.Tools;

/// <summary>`demo`: the same load twice, to see what foresight is worth.</summary>
internal static class DemoVerb
{
    private static readonly Setting<int> Nodes = Whole("nodes", "nodes", 5, (2, 16),
        "Number of nodes. If it equals the number of replicas, only leader transfers are possible.");

    private static readonly Setting<int> Replicas = Whole("replicas", "replicas", 3, (1, 7),
        "Number of replicas of each shard.");

    private static readonly Setting<int> Shards = Whole("shards", "shards", 0, (2, 256),
        "Number of shards. A trace with several columns has one shard per column.")
        with
    { Default = null, DefaultWords = "four per node" };

    private static readonly Setting<string> Trace = SettingKinds.Path("trace",
        "Trace to replay: a CSV file with a 'timestamp' column (evenly spaced seconds) and one or more demand columns.")
        with
    { DefaultWords = "a generated trace with a daily cycle, growth and a flash crowd" };

    private static readonly Setting<double> Speed = Number("speed", "factor", (0.001, 100_000),
        "Trace seconds per real second. One step of the trace must last 1 to 60 whole seconds.")
        with
    { DefaultWords = "the speed at which a step lasts 5 s (60 for a trace with five-minute steps)" };

    private static readonly Setting<int> Seconds = Whole("seconds", "s", 100, (10, 3600),
        "Duration of each of the two replays, not including calibration and cluster startup.");

    private static readonly Setting<int> Port = Whole("port", "port", 7401, (1, 65_400),
        "Client port of the first node. The other nodes use the following ports.");

    private static readonly Setting<int> AdminPort = Whole("admin-port", "port", 8401, (1, 65_500),
        "Admin port of the first node. The other nodes use the following ports.");

    private static readonly Setting<bool> Json = Flag("json", "Print a single JSON document and no progress output.");

    private static readonly Setting<bool> Scaling = Flag("scaling",
        "Compare reactive and predictive scaling instead, on three to six processes that follow a compressed day.");

    public static Command Build(IHosts hosts, Func<string, string?> environment)
    {
        var verb = new Command("demo",
            "Replay the same load on a local cluster with reactive and then predictive balancing, and compare the "
            + "results.");
        var options = new SettingOptions(verb,
            [Nodes, Replicas, Shards, Trace, Speed, Seconds, Port, AdminPort, Json, Scaling]);
        verb.SetAction((parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), environment, file: null);
            Setting[] replay = [Nodes, Replicas, Shards, Trace, Speed, Seconds];
            var given = options.Given(parsed);
            if (values.Get(Scaling) && Array.Find(replay, each => given.ContainsKey(each.Name)) is { } own)
                throw new UsageException(values.Refusal(own, "cannot be combined with --scaling"));
            return hosts.RunDemoAsync(Read(values), parsed.InvocationConfiguration.Output, stop);
        });
        return verb;
    }

    private static DemoOptions Read(SettingValues values)
    {
        var options = new DemoOptions
        {
            Nodes = values.Get(Scaling) ? CompressedDay.NodesMax : values.Get(Nodes),
            Replicas = values.Get(Replicas),
            Shards = values.TryGet(Shards, out var shards) ? shards : null,
            TracePath = values.TryGet(Trace, out var trace) ? trace : null,
            Speed = values.TryGet(Speed, out var speed) ? speed : null,
            Seconds = values.Get(Seconds),
            Port = values.Get(Port),
            AdminPort = values.Get(AdminPort),
            Json = values.Get(Json),
            Scaling = values.Get(Scaling),
        };
        if (options.Replicas > options.Nodes)
            throw new UsageException(values.Refusal(
                Replicas,
                    $"must be at most --nodes {options.Nodes}, because a node holds only one replica of a shard"));
        DevVerb.CheckPortsApart(values, AdminPort, (options.Nodes, options.Port, options.AdminPort));
        return options;
    }
}
