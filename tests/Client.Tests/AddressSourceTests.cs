using System.Diagnostics;
using System.Text;
using ShardStore.Discovery;
using ShardStore.Tests.Fakes;
using Xunit;

namespace ShardStore.Client.Tests;

/// <summary>Where addresses may stand, and what is said when there are none.</summary>
public sealed class AddressSourceTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("srv:_redis._tcp.example.com", true)]
    [InlineData("SRV://127.0.0.1:8600/shardstore.service.consul", true)]
    [InlineData("srv:///_redis._tcp.example.com.", true)]
    [InlineData("dns:db:7001", true)]
    [InlineData("dns://[::1]/db:7001", true)]
    [InlineData("file:/etc/nodes", true)]
    [InlineData("srv:7001", false)]
    [InlineData("file:7001", false)]
    [InlineData("db:7001", false)]
    [InlineData("srv:localhost", false)]
    [InlineData("srv:a..b", false)]
    [InlineData("srv://ns.example.com/_redis._tcp.example.com", false)]
    [InlineData("srv://127.0.0.1", false)]
    [InlineData("dns:db", false)]
    [InlineData("file:", false)]
    public void A_source_is_known_by_its_form(string text, bool isSource) =>
        Assert.Equal(isSource, AddressSource.Parse(text) is not null);

    /// <summary>Editors of other systems write a byte-order mark and other ends of lines.</summary>
    [Theory]
    [InlineData("a:7001\nb:7002\n", false)]
    [InlineData("# ours\r\n a:7001 # first\r\n\r\nb:7002\r\na:7001", true)]
    public async Task A_file_is_read_as_it_is_meant(string content, bool hasMark)
    {
        await File.WriteAllTextAsync(_path, content, new UTF8Encoding(hasMark));
        Assert.Equal([("a", 7001), ("b", 7002)], await ReadAsync($"file:{_path}"));
    }

    [Theory]
    [InlineData("a:7001\nb\n", "line 2 is 'b'; it must be host:port")]
    [InlineData("a:70000", "line 1 is 'a:70000'")]
    [InlineData("# nobody yet\n", "resolves to no address")]
    public async Task A_file_that_cannot_be_used_is_refused_with_the_place(string content, string reason)
    {
        await File.WriteAllTextAsync(_path, content);
        Assert.StartsWith($"file:{_path}: {reason}", await ProblemAsync($"file:{_path}"));
    }

    [Fact]
    public async Task A_file_that_is_missing_is_named() =>
        Assert.StartsWith("file:/no/such/file: Could not find", await ProblemAsync("file:/no/such/file"));

    [Fact]
    public async Task Records_of_a_service_come_by_priority()
    {
        await using var names = new NameServer();
        names.SetServices("_redis._tcp.example.com", ("B.example.com", 7002), ("a.example.com", 7001));
        Assert.Equal(
            [("b.example.com", 7002), ("a.example.com", 7001)],
            await ReadAsync($"srv://{names.Authority}/_redis._tcp.example.com"));
    }

    [Fact]
    public async Task All_addresses_of_a_name_are_found()
    {
        await using var names = new NameServer();
        names.SetAddresses("db.example.com", "10.0.0.1", "10.0.0.2", "fd00::3");
        var found = await ReadAsync($"dns://{names.Authority}/db.example.com:7001");
        Assert.Equal([("10.0.0.1", 7001), ("10.0.0.2", 7001), ("fd00::3", 7001)], found);
    }

    [Fact]
    public async Task What_a_name_server_does_not_know_is_told()
    {
        await using var names = new NameServer();
        names.SetServices("_gone._tcp.example.com", (".", 0));
        var unknown = $"srv://{names.Authority}/_redis._tcp.example.com";
        Assert.Equal($"{unknown}: Non-Existent Domain", await ProblemAsync(unknown));
        var gone = $"srv://{names.Authority}/_gone._tcp.example.com";
        Assert.Equal($"{gone}: resolves to no address", await ProblemAsync(gone));
    }

    [Fact]
    public async Task A_name_server_that_does_not_answer_is_not_waited_for()
    {
        await using var names = new NameServer { IsSilent = true };
        var waited = Stopwatch.StartNew();
        var source = $"srv://{names.Authority}/_redis._tcp.example.com";
        // On a busy machine the patience ends before the question's own time.
        Assert.StartsWith($"{source}: no ", await ProblemAsync(source));
        Assert.True(waited.Elapsed < 5 * AddressSource.Patience, $"{waited.Elapsed}");
        Assert.InRange(names.Asked, 1, 3);
    }

    private static Task<IReadOnlyList<(string Host, int Port)>> ReadAsync(string source) =>
        AddressSource.Parse(source)!.ReadAsync(CancellationToken.None);

    private static async Task<string> ProblemAsync(string source) =>
        (await Assert.ThrowsAsync<IOException>(() => ReadAsync(source))).Message;
}
