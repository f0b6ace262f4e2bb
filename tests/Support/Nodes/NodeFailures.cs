using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.Hosting;

namespace ShardStore.Tests.Nodes;

/// <summary>For tests that create a <see cref="NodeRuntime"/> themselves. If such a node fails, disposing of this fails
/// the test that owns it, and the other tests of the process continue.</summary>
internal sealed class NodeFailures : IDisposable
{
    private readonly ConcurrentQueue<string> _failures = new();

    public NodeEnvironment Environment => new()
    {
        Loggers = NullLoggerFactory.Instance,
        OnFatal = (reason, failure) => _failures.Enqueue(Safety.Report($"{reason}\n{failure}")),
    };

    public void Dispose() => Assert.True(_failures.IsEmpty, string.Join('\n', _failures));
}
