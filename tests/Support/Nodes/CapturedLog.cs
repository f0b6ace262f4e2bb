using Microsoft.Extensions.Logging;

namespace ShardStore.Tests.Nodes;

/// <summary>Writes a node's log as its console would, with warnings and errors on the error stream.</summary>
internal sealed class CapturedLog(TextWriter output, TextWriter errors) : ILoggerProvider, ILogger
{
    private static readonly string[] s_levels = ["trce", "dbug", "info", "warn", "fail", "crit"];

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) => (logLevel >= LogLevel.Warning ? errors : output).WriteLine(
        $"{DateTime.Now:HH:mm:ss.fff} {s_levels[(int)logLevel]}: {formatter(state, exception)} {exception}".TrimEnd());

    public void Dispose()
    {
    }
}
