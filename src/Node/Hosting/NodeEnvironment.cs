using Microsoft.Extensions.Logging;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Hosting;

/// <summary>What a node runs in: alone in its process, or one of several.</summary>
public sealed record NodeEnvironment
{
    public required ILoggerFactory Loggers { get; init; }

    /// <summary>Controls <see cref="Loggers"/>; null if clients may not change the level.</summary>
    public Interfaces.Server.LogLevelSwitch? LogLevel { get; init; }

    /// <summary>Set where several nodes share this process, to tell their work apart.</summary>
    public SharedProcess? Shared { get; init; }

    /// <summary>Roll-ups from before this cluster, oldest first, as a replay gives them.</summary>
    public IReadOnlyList<byte[]> History { get; init; } = [];

    /// <summary>How long a starting node waits for its stores before it serves with those that are open. Most nodes
    /// open all of them in this time, and their clients never see a partial node.</summary>
    public TimeSpan OpenWait { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Asks the owner to stop the node and start it again, without waiting for that. Null if it
    /// cannot.</summary>
    public Action? Restart { get; init; }

    /// <summary>Once this is cancelled, disposing of the node has the effect of killing its process: peers and clients
    /// lose their connections, no leadership is transferred, and no checkpoint is written.</summary>
    public CancellationToken Killed { get; init; }

    /// <summary>Called once, with the reason, by a node that cannot continue. Only the owner knows whether the whole
    /// process should exit.</summary>
    public required Action<string, Exception> OnFatal { get; init; }
}
