using ShardStore.Engine;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>What CONFIG SET changes while the node runs, as those read it who act by it. Any thread.</summary>
public sealed class LiveSettings(KeyEvents events, MemoryLimit memory)
{
    public KeyEvents Events { get; } = events;
    public MemoryLimit Memory { get; } = memory;
    public CommandFailures Failures { get; } = new();

    /// <summary>loglevel. Null where the node's host does not let clients change it.</summary>
    public LogLevelSwitch? Log { get; init; }

    /// <summary>timeout. A client that has sent nothing for so long is closed, unless it listens to a channel. Unit:
    /// seconds; 0 = never.</summary>
    public int IdleSecondsMax { get; set; }

    /// <summary>slowlog-log-slower-than. Unit: microseconds; below 0 = nothing is slow.</summary>
    public long SlowMicrosMin { get; set; } = 10_000;

    public PipelineOrder PipelineOrder { get; set; } = PipelineOrder.Strict;

    /// <summary>databases. It is set only when the node starts.</summary>
    public int DatabaseCount { get; set; } = DatabaseCommands.DefaultCount;

    /// <summary>redis-version; null means the newest that the cluster supports.</summary>
    public Version? RedisVersion { get; set; }

    /// <summary>split-transactions.</summary>
    public bool SplitsTransactions { get; set; }

    /// <summary>slowlog-max-len.</summary>
    public int SlowLogLengthMax { get; set; } = 128;

    public SizeLog LargeRequestLog { get; } = new();

    public SizeLog LargeReplyLog { get; } = new();

    /// <summary>latency-monitor-threshold. Unit: ms; 0 = nothing is recorded.</summary>
    public long LatencyMsMin { get; set; }

    /// <summary>busy-reply-threshold. 0 means that requests always wait for a script.</summary>
    public long BusyMsMin { get; set; } = 5_000;

    /// <summary>client-output-buffer-limit of the class pubsub.</summary>
    public OutputLimit Subscribers { get; set; } = OutputLimit.Default;
}
