using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ShardStore.Cluster.Tests.Import;

/// <summary>Plays a source for which Debian has no package. Its snapshot is a file that Valkey 9.1 has saved. Like that
/// server, it sends the snapshot only to a replica that has announced a version which knows field TTLs.</summary>
internal sealed class ScriptedSource : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly string _stream;

    /// <param name="writes">The replication stream that follows the snapshot.</param>
    public ScriptedSource(params string[] writes)
    {
        _stream = string.Concat(writes.Select(line => line.Split(' '))
            .Select(words => $"*{words.Length}\r\n{string.Concat(words.Select(Bulk))}"));
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Url => $"redis://{_listener.LocalEndpoint}";
    public string Info { get; init; } = "redis_version:7.2.4";

    /// <summary>The payload of DUMP for every key, in hexadecimal.</summary>
    public string Dump { get; init; } = "";

    private string Role => $"*3\r\n{Bulk("master")}:{_stream.Length}\r\n*0\r\n";

    public void Dispose() => _listener.Dispose();

    private static string Bulk(string text) => $"${text.Length}\r\n{text}\r\n";

    private async Task AcceptAsync()
    {
        while (true)
            _ = ServeAsync(await _listener.AcceptSocketAsync());
    }

    private async Task ServeAsync(Socket socket)
    {
        await using var connection = new NetworkStream(socket, ownsSocket: true);
        using var reader = new StreamReader(connection, Encoding.Latin1);
        var knowsFieldTtls = false;
        while (await reader.ReadLineAsync() is { } header)
        {
            List<string> words = [];
            while (words.Count < int.Parse(header[1..]) && await reader.ReadLineAsync() is not null)
                words.Add(await reader.ReadLineAsync() ?? "");
            knowsFieldTtls |= words is ["REPLCONF", "version", var version] && Version.Parse(version).Major >= 9;
            if (words[0] == "PSYNC" && !knowsFieldTtls)
                return;
            await connection.WriteAsync(Encoding.Latin1.GetBytes(ReplyTo(words)));
        }
    }

    private string ReplyTo(List<string> words) => words switch
    {
        ["INFO", ..] => Bulk(Info),
        ["COMMAND", "INFO", ..] => "*2\r\n*0\r\n*0\r\n",
        ["COMMAND", "GETKEYS", _, var key, ..] => "*1\r\n" + Bulk(key),
        ["REPLCONF", "ACK", _] => "",
        ["PSYNC", ..] => $"+FULLRESYNC id 0\r\n{Bulk(Snapshot())[..^2]}{_stream}",
        ["ROLE"] => Role,
        ["EXEC"] => $"*3\r\n{Role}:-1\r\n{Bulk(Encoding.Latin1.GetString(Convert.FromHexString(Dump)))}",
        _ => "+OK\r\n",
    };

    private static string Snapshot() =>
        Encoding.Latin1.GetString(File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Import/valkey-9.1.rdb")));
}
