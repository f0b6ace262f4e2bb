using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cli.Tests;

/// <summary>Starts `redis-server` in a directory that Redis has used.</summary>
[Trait("Category", Categories.Slow)]
public sealed class RedisDumpTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;
    private readonly int[] _ports = [.. Ports.Free(4)];

    [Fact]
    public async Task The_dump_is_loaded_once_and_a_failed_load_is_repeated()
    {
        byte[] dump = [.. "REDIS0003"u8, 0, 1, (byte)'a', 1, (byte)'1', 0, 1, (byte)'b', 1, (byte)'2', 0xFF];
        var path = Path.Combine(_folder, "dump.rdb");
        await File.WriteAllBytesAsync(path, dump[..^3]);
        await using (var failing = Start())
        {
            await failing.WaitForExitAsync(Waiting.EndTimeout);
            Assert.Equal(1, failing.ExitCode);
            Assert.Contains($"could not load {path}", failing.Errors);
        }
        await File.WriteAllBytesAsync(path, dump);

        Assert.Equal(["\"1\"", ":1"], await CallAsync("get a", "del b"));
        Assert.Equal(["\"1\"", ":0"], await CallAsync("get a", "exists b"));

        Assert.Equal(dump, await File.ReadAllBytesAsync(path));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private InProcessCommand Start() => InProcessCommand.StartWith(
        new()
        {
            ["SHARDSTORE_LISTEN"] = $"127.0.0.1:{_ports[1]}",
            ["SHARDSTORE_PEER_LISTEN"] = $"127.0.0.1:{_ports[2]}",
            ["SHARDSTORE_ADMIN_LISTEN"] = $"127.0.0.1:{_ports[3]}",
            ["SHARDSTORE_SHARDS"] = "1",
            ["SHARDSTORE_DISK_RESERVE_MB"] = "128",
        },
        "redis-server", "--dir", _folder, "--port", $"{_ports[0]}", "--requirepass", "sesame");

    private async Task<string[]> CallAsync(params string[] commands)
    {
        await using var node = Start();
        await Waiting.UntilAsync(
            () => node.Output.Contains("* Ready to accept connections"), Waiting.EndTimeout,
            () => node.Errors + node.Output);
        using var client = await RespClient.ConnectAsync(_ports[0]);
        return client.Pipeline(["auth sesame", .. commands])[1..];
    }
}
