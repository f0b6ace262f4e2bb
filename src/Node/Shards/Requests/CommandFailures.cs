using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ShardStore.Node.Shards.Requests;

/// <summary>Counts and logs the commands that failed with an unexpected exception. Thread-safe.</summary>
public sealed partial class CommandFailures
{
    private long _count;
    private long _loggedSecond = -1;

    public long Count => Interlocked.Read(ref _count);

    internal ILogger Logger { get; set; } = NullLogger.Instance;

    /// <summary>Logs at most one stack trace a second, so that a client that retries cannot fill the disk.</summary>
    public void Report(string command, Exception failure)
    {
        var count = Interlocked.Increment(ref _count);
        var second = Environment.TickCount64 / 1000;
        if (Interlocked.Exchange(ref _loggedSecond, second) != second)
            CommandFailed(Logger, command, count, failure);
    }

    [LoggerMessage(3, LogLevel.Error, "Command {Command} failed with an internal error ({Count} since startup)")]
    private static partial void CommandFailed(ILogger logger, string command, long count, Exception error);
}
