using ShardStore.Node.Hosting;
using ShardStore.Node.Tests.Server;

namespace ShardStore.Node.Tests.Hosting;

public sealed class FileSystemCheckTests
{
    [Fact]
    public void An_unsupported_file_system_is_named_in_a_warning()
    {
        var logger = new RecordingLogger();

        FileSystemCheck.Run("/proc/sys", logger);

        Assert.StartsWith(
            "The data directory /proc/sys is on an unsupported file system (proc)", Assert.Single(logger.Lines));
    }
}
