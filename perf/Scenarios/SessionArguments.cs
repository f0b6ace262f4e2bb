using System.Globalization;
using ShardStore.Scenarios.Compare;
using ShardStore.Scenarios.FaultRuns;
using ShardStore.Scenarios.Foresight;
using ShardStore.Scenarios.Scarcity;
using ShardStore.Scenarios.ShardCount;
using ShardStore.Scenarios.Storage;
using ShardStore.Scenarios.Tenants;
using ShardStore.Scenarios.Unequal;
using ShardStore.Tests.Nemesis;

namespace ShardStore.Scenarios;

/// <summary>What the program is asked to do.</summary>
internal sealed record SessionArguments
{
    public IReadOnlyList<Fault> Faults { get; init; } = [];
    public FailoverKind? Failover { get; init; }
    public int SoakMinutes { get; init; }
    public int MoveMegabytes { get; init; }
    public int Ramps { get; init; }
    public IReadOnlyList<Shortage> Shortages { get; init; } = [];
    public IReadOnlyList<string> TenantTrials { get; init; } = [];
    public string? Unequal { get; init; }
    public string? StorageTrial { get; init; }
    public string? ShardCountTrial { get; init; }
    public bool Foresight { get; init; }
    public bool Compare { get; init; }
    public bool LargeWrites { get; init; }
    public int Rounds { get; init; } = CompareArguments.RoundsUsual;
    public int Shards { get; init; }
    public double CapacityCores { get; init; } = CompareArguments.CapacityCoresUsual;
    public double IdleCores { get; init; }
    public double RequestMs { get; init; }
    public int Runs { get; init; } = 10;
    public string Trace { get; init; } = "";
    public int Seconds { get; init; } = 60;
    public int Trials { get; init; } = 20;
    public int Seed { get; init; } = 1;
    public int Nodes { get; init; } = 4;
    public int ElectionMs { get; init; }
    public int Busy { get; init; }
    public bool Record { get; init; }

    private static string Usage =>
        $"allowed are --nemesis all|{string.Join('|', Tests.Nemesis.Faults.All.Select(fault => fault.Name))}, "
        + "--failover kill|blackhole|stall|none, --soak MINUTES, --move-speed MB, --foresight, --compare, "
        + $"--ramp RUNS, --scarce all|{string.Join('|', Shortage.All.Select(shortage => shortage.Name))}, "
        + $"--tenants all|{string.Join('|', TenantSession.Trials)}, "
        + $"--unequal {string.Join('|', UnequalSession.Trials)}, "
        + $"--storage {string.Join('|', StorageSession.Trials)}, "
        + $"--shard-count {string.Join('|', ShardCountSession.Trials)}, "
        + "--large-writes, "
        + "--runs N, --rounds N, --trace FILE, --seconds N, --trials N, --seed S, --nodes 3..5, --shards 6..64, "
        + "--capacity-cores 0.1..4, "
        + "--idle-cores 0..4, --request-ms 0..100, "
        + "--election-ms MS, --busy THREADS and --record";

    public static bool TryParse(string[] words, out SessionArguments parsed, out string problem)
    {
        parsed = new SessionArguments();
        problem = "";
        for (var i = 0; i < words.Length && problem.Length == 0; i++)
        {
            if (words[i] == "--record")
                parsed = parsed with { Record = true };
            else if (words[i] == "--foresight")
                parsed = parsed with { Foresight = true };
            else if (words[i] == "--compare")
                parsed = parsed with { Compare = true };
            else if (words[i] == "--large-writes")
                parsed = parsed with { LargeWrites = true };
            else
                (parsed, problem) = Take(parsed, words[i], i + 1 < words.Length ? words[++i] : "");
        }
        if (problem.Length == 0 && parsed.Faults.Count == 0 && parsed.Failover is null && parsed.SoakMinutes == 0
            && parsed.MoveMegabytes == 0 && parsed.Ramps == 0 && parsed.Shortages.Count == 0
            && parsed.TenantTrials.Count == 0 && parsed.StorageTrial is null && parsed.Unequal is null
            && !parsed.Foresight && !parsed.Compare && !parsed.LargeWrites && parsed.ShardCountTrial is null)
        {
            problem = "none of --nemesis, --failover, --soak, --move-speed, --ramp, --scarce, --storage, --tenants, "
                + $"--unequal, --shard-count, --large-writes, --foresight and --compare is given; {Usage}";
        }
        if (problem.Length == 0 && parsed.Record
            && (parsed.Ramps + parsed.Shortages.Count + parsed.TenantTrials.Count > 0 || parsed.StorageTrial != null))
            problem = $"--record: --ramp, --scarce, --storage and --tenants only print what they find; {Usage}";
        return problem.Length == 0;
    }

    public CompareArguments ToCompare() => new()
    {
        Nodes = Nodes,
        Shards = Shards,
        Rounds = Rounds,
        Seconds = Seconds,
        CapacityCores = CapacityCores,
        Seed = Seed,
        Trace = Trace,
        KnownCost = RequestMs > 0 ? new NodeCost(IdleCores, RequestMs / 1000) : null,
    };

    private static (SessionArguments, string Problem) Take(SessionArguments so, string name, string text)
    {
        if (name == "--nemesis")
            return TakeFaults(so, text);
        if (name == "--scarce")
        {
            Shortage[] named = [.. Shortage.All.Where(shortage => text == "all" || text == shortage.Name)];
            return named.Length > 0 ? (so with { Shortages = named }, "") : (so, $"{name} {text}: {Usage}");
        }
        if (name == "--tenants")
        {
            var trials = text == "all" ? TenantSession.Trials : text.Split(',');
            return trials.All(TenantSession.Trials.Contains)
                ? (so with { TenantTrials = trials }, "")
                : (so, $"{name} {text}: {Usage}");
        }
        if (name == "--unequal" && UnequalSession.Trials.Contains(text))
            return (so with { Unequal = text }, "");
        if (name == "--storage" && StorageSession.Trials.Contains(text))
            return (so with { StorageTrial = text }, "");
        if (name == "--shard-count" && ShardCountSession.Trials.Contains(text))
            return (so with { ShardCountTrial = text }, "");
        if (name == "--trace")
            return File.Exists(text) ? (so with { Trace = text }, "") : (so, $"{name} {text}: does not exist; {Usage}");
        if (name == "--failover")
        {
            return Enum.TryParse<FailoverKind>(text, ignoreCase: true, out var kind) && !int.TryParse(text, out _)
                ? (so with { Failover = kind }, "")
                : (so, $"--failover {text}: {Usage}");
        }
        if (double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var real))
        {
            switch (name)
            {
                case "--capacity-cores" when real is >= 0.1 and <= 4:
                    return (so with { CapacityCores = real }, "");
                case "--idle-cores" when real is >= 0 and <= 4:
                    return (so with { IdleCores = real }, "");
                case "--request-ms" when real is > 0 and <= 100:
                    return (so with { RequestMs = real }, "");
            }
        }
        var isNumber = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        return (name, isNumber) switch
        {
            ("--soak", true) when number > 0 => (so with { SoakMinutes = number }, ""),
            ("--move-speed", true) when number > 0 => (so with { MoveMegabytes = number }, ""),
            ("--ramp", true) when number > 0 => (so with { Ramps = number }, ""),
            ("--runs", true) when number > 0 => (so with { Runs = number }, ""),
            ("--rounds", true) when number > 0 => (so with { Rounds = number }, ""),
            ("--shards", true) when number is >= 6 and <= 64 => (so with { Shards = number }, ""),
            ("--seconds", true) when number > 0 => (so with { Seconds = number }, ""),
            ("--trials", true) when number > 0 => (so with { Trials = number }, ""),
            ("--seed", true) => (so with { Seed = number }, ""),
            ("--nodes", true) when number is >= 3 and <= 5 => (so with { Nodes = number }, ""),
            ("--election-ms", true) when number >= 100 => (so with { ElectionMs = number }, ""),
            ("--busy", true) => (so with { Busy = number }, ""),
            _ => (so, $"{name} {text}: {Usage}"),
        };
    }

    private static (SessionArguments, string Problem) TakeFaults(SessionArguments so, string text)
    {
        if (text == "all")
            return (so with { Faults = Tests.Nemesis.Faults.All }, "");
        var found = text.Split(',').Select(name => (Name: name, Fault: Tests.Nemesis.Faults.Find(name))).ToArray();
        return found.FirstOrDefault(pair => pair.Fault is null) is { Name: not null } unknown
            ? (so, $"--nemesis {unknown.Name}: {Usage}")
            : (so with { Faults = [.. found.Select(pair => pair.Fault!)] }, "");
    }
}
