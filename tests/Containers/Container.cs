using System.Net.Sockets;
using ShardStore.Tests;

namespace ShardStore.Containers.Tests;

/// <summary>A container whose standalone and admin ports are published on free ports of the host.</summary>
internal sealed class Container(string id, int port, int adminPort) : IAsyncDisposable
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    public string Id => id;

    public Uri Dashboard => new($"http://127.0.0.1:{adminPort}/");

    /// <param name="arguments">Those of `docker run`, including the image.</param>
    public static async Task<Container> StartAsync(params string[] arguments)
    {
        var ports = Ports.Free(2);
        var id = await DockerCli.RunAsync(
            ["run", "-d", "-p", $"127.0.0.1:{ports[0]}:6379", "-p", $"127.0.0.1:{ports[1]}:8001", .. arguments]);
        return new Container(id, ports[0], ports[1]);
    }

    /// <summary>Sends commands from the host, and returns the first line of the last reply. It connects again only
    /// while the port is closed, so an error of the node is returned.</summary>
    public async Task<string> SendAsync(params string[] commands)
    {
        string? reply = null;
        await Waiting.WatchAsync(
            async () => (reply = await TrySendAsync(commands)) is not null, Deadline, () => "the port is open");
        return reply!;
    }

    public async Task<string> WaitForLogAsync(string text)
    {
        var log = "";
        await Waiting.UntilAsync(async () =>
        {
            var result = await DockerCli.TryAsync("logs", id);
            return (log = result.Output + result.Errors).Contains(text, StringComparison.Ordinal);
        }, Deadline, () => $"'{text}' is in the log:\n{log}");
        return log;
    }

    public async ValueTask DisposeAsync() => await DockerCli.TryAsync("rm", "--force", "--volumes", id);

    private async Task<string?> TrySendAsync(string[] commands)
    {
        using var limit = new CancellationTokenSource(Deadline);
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync("127.0.0.1", port, limit.Token);
            using var reader = new StreamReader(client.GetStream());
            string? reply = null;
            foreach (var command in commands)
            {
                await client.GetStream().WriteAsync(System.Text.Encoding.UTF8.GetBytes(command + "\r\n"), limit.Token);
                reply = await reader.ReadLineAsync(limit.Token);
            }
            return reply;
        }
        catch (Exception closed) when (closed is SocketException or IOException)
        {
            return null;
        }
    }
}
