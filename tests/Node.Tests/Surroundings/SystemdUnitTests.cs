using System.Net.Sockets;
using System.Text;
using ShardStore.Node.Interfaces.Integrations;

namespace ShardStore.Node.Tests.Surroundings;

/// <summary>The datagrams of sd_notify(3).</summary>
public sealed class SystemdUnitTests
{
    [Theory]
    [InlineData('/')]
    [InlineData('@')]
    public async Task Systemd_hears_when_the_node_is_ready_and_when_it_stops(char kind)
    {
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        var path = Path.Combine(Path.GetTempPath(), $"shardstore-{Guid.NewGuid():N}");
        systemd.Bind(new UnixDomainSocketEndPoint(kind == '@' ? "\0" + path : path));
        try
        {
            var unit = new SystemdUnit(kind == '@' ? "@" + path : path);
            using var stop = new CancellationTokenSource();
            var isReady = false;
            unit.TellStatus("opens /data");
            Assert.Equal("STATUS=opens /data", await HearAsync(systemd));
            var running = unit.FollowAsync(() => Volatile.Read(ref isReady), "serves", stop.Token);
            Assert.Equal("STATUS=waiting for every shard to have a leader", await HearAsync(systemd));
            Volatile.Write(ref isReady, true);
            Assert.Equal("STATUS=serves", await HearAsync(systemd));
            Assert.Equal("READY=1", await HearAsync(systemd));
            await stop.CancelAsync();
            await running;
            unit.ReportStopping();
            Assert.Equal("STOPPING=1", await HearAsync(systemd));
            Assert.Equal("STATUS=transferring leadership to other nodes", await HearAsync(systemd));
        }
        finally
        {
            File.Delete(path);
        }
    }

    private static async Task<string> HearAsync(Socket socket)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        var buffer = new byte[512];
        return Encoding.UTF8.GetString(buffer, 0, await socket.ReceiveAsync(buffer, deadline.Token));
    }
}
