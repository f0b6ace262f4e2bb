using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Archive;

/// <summary>Lets a part on the first loop use a repository, in steps that run in the background.</summary>
internal sealed class RepositorySession(IBackground background, BackupSeams seams, BackupSettings settings)
{
    private readonly CancellationTokenSource _stop =
        CancellationTokenSource.CreateLinkedTokenSource(background.Stopping);

    private Repository? _repository;
    private bool _isClosed;

    /// <summary>The first step opens the repository, and must end before another one starts. No callback follows after
    /// <see cref="Close"/>.</summary>
    /// <param name="step">Is left out if the session is closed before it starts.</param>
    /// <param name="done">Receives its failure, or null.</param>
    /// <param name="source">Is disposed afterward in any case.</param>
    public void Run(Func<Repository, CancellationToken, Task> step, Action<Exception?> done, IDisposable? source = null)
    {
        var stop = _isClosed ? new CancellationToken(canceled: true) : _stop.Token;
        background.RunTask(RunAsync, failure =>
        {
            if (!_isClosed)
                done(failure);
        });

        async Task RunAsync()
        {
            using var disposed = source;
            stop.ThrowIfCancellationRequested();
            if (_repository is null)
                stop.Register((_repository = seams.Open(settings)).Dispose);
            await step(_repository, stop);
        }
    }

    /// <summary>Cancels the steps that are running, and closes the repository.</summary>
    public void Close()
    {
        _isClosed = true;
        background.Run(_stop.Cancel, _ => _stop.Dispose());
    }
}

/// <summary>What the continuous backup needs from outside the node.</summary>
internal sealed record BackupSeams
{
    public const long DefaultRoundMs = 4_000;

    /// <summary>The period of the rounds, from which all other waits are derived.</summary>
    public long RoundMs { get; init; } = DefaultRoundMs;

    public long RoundMicros => RoundMs * 1000;

    /// <summary>The most shards that a standby replays at once. With 0, it starts no thread.</summary>
    public int ReplayThreads { get; init; } = Math.Clamp(2 * Environment.ProcessorCount, 4, 32);

    public Func<BackupSettings, Repository> Open { get; init; } =
        settings => Repository.Open(settings.Location, settings.KeyFile);

    /// <summary>Must stop the node, which the repository lists as lost.</summary>
    public Action<IOException> OnLost { get; init; } = reason => throw reason;

    /// <summary>Whether this node's data directory may be a copy of one that is still in use. Any thread.</summary>
    public Func<bool> IsCopy { get; init; } = () => false;

    /// <summary>Null on a node that keeps no load history.</summary>
    public Func<LoadArchiver>? NewLoadArchiver { get; init; }

    public ILogger Logger { get; init; } = NullLogger.Instance;
}
