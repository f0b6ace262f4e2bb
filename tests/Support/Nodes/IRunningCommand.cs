namespace ShardStore.Tests.Nodes;

/// <summary>A `shardstore` command that a test has started, either as a process or inside the test process.</summary>
internal interface IRunningCommand : IAsyncDisposable
{
    string Output { get; }
    string Errors { get; }
    bool HasExited { get; }
    int ExitCode { get; }

    /// <summary>Allows a node to exit by itself. Without this or <see cref="WaitForExitAsync"/>, an exit is a
    /// <see cref="Safety"/> violation.</summary>
    void ExpectExit();

    /// <summary>Stops it abruptly, as `kill -9` does.</summary>
    Task KillAsync();

    /// <summary>Stops it gracefully, as SIGTERM does, and returns its exit code.</summary>
    Task<int> StopAsync();

    Task WaitForExitAsync(TimeSpan timeout);
}
