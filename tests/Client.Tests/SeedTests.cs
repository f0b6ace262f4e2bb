using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ShardStore.Tests.Fakes;
using Xunit;

namespace ShardStore.Client.Tests;

/// <summary>Clients that are told where nodes are named, not which.</summary>
public sealed class SeedTests : IDisposable
{
    private const string Service = "_redis._tcp.example.com";
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Fact]
    public async Task A_client_finds_nodes_by_a_service_record()
    {
        await using var node = new FakeNode { Answer = (_, _) => "$1\r\nv\r\n" };
        await using var names = new NameServer();
        names.SetServices(Service, (node.Address.Host, node.Address.Port));
        await using var client = await ShardStoreClient.ConnectAsync(For($"srv://{names.Authority}/{Service}"));
        Assert.Equal("v", await client.GetStringAsync("k"));
    }

    /// <summary>The first one takes the connection and says nothing, as a node that hangs.</summary>
    [Fact]
    public async Task All_addresses_of_a_name_are_seeds()
    {
        await using var node = new FakeNode { Answer = (_, _) => "$1\r\nv\r\n" };
        using var hung = new TcpListener(IPAddress.Parse("127.0.0.2"), node.Address.Port);
        hung.Start();
        await using var names = new NameServer();
        names.SetAddresses("db.example.com", "127.0.0.2", "127.0.0.1");
        await using var client = await ShardStoreClient.ConnectAsync(
            For($"dns://{names.Authority}/db.example.com:{node.Address.Port}"));
        Assert.Equal("v", await client.GetStringAsync("k"));
    }

    [Fact]
    public async Task A_list_is_read_again_when_nobody_of_it_answers_any_more()
    {
        var first = new FakeNode { Answer = (_, _) => "$1\r\n1\r\n" };
        await File.WriteAllTextAsync(_path, $"{first.Address}\n");
        await using var client = await ShardStoreClient.ConnectAsync(For($"file:{_path}"));
        Assert.Equal("1", await client.GetStringAsync("k"));
        await first.DisposeAsync();
        await using var second = new FakeNode { Answer = (_, _) => "$1\r\n2\r\n" };
        await File.WriteAllTextAsync(_path, $"{second.Address}\n");
        Assert.Equal("2", await client.GetStringAsync("k", TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public async Task A_name_server_that_does_not_answer_keeps_nobody_from_a_node_that_does()
    {
        await using var node = new FakeNode { Answer = (_, _) => "$1\r\nv\r\n" };
        await using var names = new NameServer { IsSilent = true };
        var waited = Stopwatch.StartNew();
        await using var client = await ShardStoreClient.ConnectAsync(
            For($"srv://{names.Authority}/{Service}", node.Address.ToString()));
        Assert.Equal("v", await client.GetStringAsync("k"));
        Assert.True(waited.Elapsed < TimeSpan.FromSeconds(10), $"{waited.Elapsed}");
    }

    [Fact]
    public async Task A_client_without_any_address_tells_why()
    {
        await using var names = new NameServer();
        var source = $"srv://{names.Authority}/{Service}";
        var error = await Assert.ThrowsAsync<ClientException>(() => ShardStoreClient.ConnectAsync(For(source)));
        Assert.Equal(
            $"could not fetch the slot map from {source}; the last error was: {source}: Non-Existent "
            + "Domain", error.Message);
    }

    [Fact]
    public void A_source_in_a_wrong_form_is_refused_with_the_right_ones()
    {
        var refused = Assert.Throws<ArgumentException>(() => For("srv:redis").Validate());
        Assert.StartsWith("endpoint 'srv:redis' is invalid; it must be dns:host:port", refused.Message);
    }

    private static ClientOptions For(params string[] endpoints) => new() { Endpoints = endpoints };
}
