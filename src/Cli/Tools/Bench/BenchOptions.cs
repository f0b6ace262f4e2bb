using ShardStore.Cli.Access;
using ShardStore.Client;
using ShardStore.Resp;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>What load to make, and for how long.</summary>
public sealed record BenchOptions
{
    /// <summary>Nodes to ask for the map, each host:port; one that answers is enough.</summary>
    public required IReadOnlyList<string> Endpoints { get; init; }

    /// <summary>How to speak TLS; null: without.</summary>
    internal ClientTls? Tls { get; init; }

    /// <summary>Null: no login.</summary>
    internal ClientLogin? Login { get; init; }

    /// <summary>Replaces the rate and the distribution of the keys, unless it is null.</summary>
    internal ISlotDemand? Demand { get; init; }

    /// <summary>Receives the outcomes, for a caller that watches the run. If null, the run has its own.</summary>
    internal BenchTally? Tally { get; init; }

    internal bool UsesEpoll { get; init; } = OperatingSystem.IsLinux();

    /// <summary>How long to run. Unit: seconds. Default 10, range 1 to 86,400.</summary>
    public int Seconds { get; init; } = 10;

    /// <summary>Workers; each holds one connection to every node it needs. Default 50, range 1 to 10,000.</summary>
    public int Connections { get; init; } = 50;

    /// <summary>Most commands a worker sends before it waits for the replies. Default 16, range 1 to 10,000.</summary>
    public int Pipeline { get; init; } = 16;

    /// <summary>Share of reads. Default 0.5, range 0 to 1.</summary>
    public double Reads { get; init; } = 0.5;

    /// <summary>Keys that one read asks for, all of one slot: 1 is a GET, more are an MGET. Default 1, range 1 to
    /// 10,000; not with zipf, whose keys are spread over all slots, and not to verify.</summary>
    public int MultiKeyGet { get; init; } = 1;

    /// <summary>Distinct keys. Default 1,000,000, range 1 to 1,000,000,000.</summary>
    public long Keys { get; init; } = 1_000_000;

    /// <summary>Size of a written value. Unit: bytes. Default 100, range 1 to 64 MiB; at least 32 to verify.</summary>
    public int ValueBytes { get; init; } = 100;

    /// <summary>The values of neighboring keys do not overlap, so that a store cannot compress them together.</summary>
    public bool HasDistinctValues { get; init; }

    public KeyDistribution Distribution { get; init; }

    /// <summary>Operations per second to start, whatever the server does; latency then counts from the moment each
    /// was due. 0 = each worker goes on when its last replies are in. With a trace: the rate at its peak.</summary>
    public double RatePerSecond { get; init; }

    /// <summary>A trace file to replay as demand over time; null for none.</summary>
    public string? ReplayPath { get; init; }

    /// <summary>Is given warnings about the trace.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public Action<string>? Warn { get; init; }

    /// <summary>Trace seconds per real second. Default 60, range above 0 to 1,000,000.</summary>
    public double ReplaySpeed { get; init; } = 60;

    /// <summary>Demand on all slots evenly under a trace of one series, as a share of its peak. Default 0.2.</summary>
    public double BackgroundShare { get; init; } = 0.2;

    /// <summary>First slot of the hot range (hotspot, trace of one series). Default 0.</summary>
    public int HotSlotFirst { get; init; }

    /// <summary>Last slot of the hot range. Default 340: the first shard of 48.</summary>
    public int HotSlotLast { get; init; } = 340;

    /// <summary>True: write unique values, remember the acknowledged ones and read them all back at the end.</summary>
    public bool Verify { get; init; }

    /// <summary>True: a worker asks one node only, each node having as many workers, so that a pipeline is as deep at
    /// the node as here. False: a worker asks for any key.</summary>
    public bool OneNodeEach { get; init; }

    /// <summary>Assigns the workers to <see cref="Endpoints"/> in turn, as a load balancer does.</summary>
    public bool RoundRobin { get; init; }

    /// <summary>True: a read that does not bring the value of its key is an error. All keys must have been written by
    /// <see cref="LoadGenerator.FillAsync"/>.</summary>
    public bool CheckReplies { get; init; }

    /// <summary>Replaces GET and SET, unless it is null.</summary>
    public CommandTemplate? Command { get; init; }

    /// <summary>Longest wait for the replies of one batch. Unit: milliseconds. Default 5000, then it is an error.
    /// </summary>
    public int ReplyTimeoutMs { get; init; } = 5000;

    public int Seed { get; init; } = 1;

    /// <exception cref="ArgumentException">An option is out of its range; the text names it, its value and what is
    /// allowed.</exception>
    public void Validate()
    {
        if (Endpoints is null || Endpoints.Count == 0)
            throw new ArgumentException("--endpoints is empty; at least one host:port is needed");
        foreach (var endpoint in Endpoints)
            NodeAddress.Parse(endpoint);
        Check("--seconds", Seconds, 1, 86_400);
        Check("--connections", Connections, 1, 10_000);
        Check("--pipeline", Pipeline, 1, 10_000);
        Check("--reads", Reads, 0, 1);
        Check("--multi-key-get", MultiKeyGet, 1, 10_000);
        Check("--keys", Keys, 1, 1_000_000_000);
        Check("--value", ValueBytes, Verify ? 32 : 1, 64 << 20);
        Check("--rate", RatePerSecond, 0, 100_000_000);
        Check("--speed", ReplaySpeed, double.Epsilon, 1_000_000);
        Check("--background", BackgroundShare, 0, 1);
        Check("--hot-slot-first", HotSlotFirst, 0, HashSlot.Count - 1);
        Check("--hot-slot-last", HotSlotLast, HotSlotFirst, HashSlot.Count - 1);
        Check("--reply-timeout", ReplyTimeoutMs, 1, 600_000);
        if (Verify && ReplayPath is not null)
            throw new ArgumentException("--verify cannot be combined with --replay");
        if (MultiKeyGet > 1 && (Verify || Distribution == KeyDistribution.Zipf))
        {
            throw new ArgumentException($"--multi-key-get {MultiKeyGet} cannot be combined with --verify or "
                + "--distribution zipf; omit it or set it to 1");
        }
        if (Verify && Keys < Connections)
            throw new ArgumentException($"--keys {Keys} is less than --connections {Connections}; --verify needs at "
                + "least one key per connection");
    }

    private static void Check(string option, double value, double min, double max)
    {
        if (!(value >= min && value <= max))
            throw new ArgumentException($"{option} {value} is out of range; it must be from {min} to {max}");
    }
}
