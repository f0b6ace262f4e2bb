using System.Net;
using System.Net.Sockets;
using ShardStore.Tests.Redis;

namespace ShardStore.Scenarios.Tenants;

/// <summary>A port, the keys that it serves without a redirect, and the user to log in as.</summary>
internal sealed record Target(int Port, string[] Keys, string? User = null)
{
    private static readonly string s_value = new('x', 100);

    /// <summary>The number of lines in a reply, which lets a load count replies without parsing them.</summary>
    public static int LinesOf(bool isWrite) => isWrite ? 1 : 2;

    public byte[] Command(int number, bool isWrite) => RespClient.Encode(
        isWrite ? $"SET {Keys[number % Keys.Length]} {s_value}" : $"GET {Keys[number % Keys.Length]}");

    public Socket Connect()
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveTimeout = 60_000 };
        socket.Connect(IPAddress.Loopback, Port);
        if (User is null)
            return socket;
        socket.Send(RespClient.Encode($"AUTH {User} any"));
        Assert.Equal(1, ReceiveLines(socket, new byte[1024]));
        return socket;
    }

    /// <summary>Receives some bytes, and returns how many lines end in them. Only errors and missing keys have a
    /// hyphen, and either one fails the benchmark.</summary>
    public static int ReceiveLines(Socket socket, byte[] buffer)
    {
        var received = buffer.AsSpan(0, socket.Receive(buffer));
        if (received.IsEmpty)
            throw new IOException("The server has closed the connection.");
        if (received.IndexOf((byte)'-') is >= 0 and var at)
        {
            var line = System.Text.Encoding.Latin1.GetString(received[at..]).Split('\r')[0];
            throw new IOException($"The server has replied {line}");
        }
        return received.Count((byte)'\n');
    }
}
