using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>The last commands that took long, from their arrival to their answer: with what they waited for the disks
/// of a majority. Any thread; only slow commands come here.</summary>
public sealed class SlowLog
{
    private const int ArgumentsMax = 32;
    private const int ArgumentBytesMax = 128;
    private readonly Lock _gate = new();
    private readonly LinkedList<Entry> _entries = [];
    private long _nextId;
    private long _second;
    private int _leftOfSecond;

    /// <summary>The newest first.</summary>
    public Entry[] Entries
    {
        get
        {
            lock (_gate)
                return [.. _entries];
        }
    }

    internal void Add(ClientRequest request, ConnectionSession session, long micros, int lengthMax)
    {
        if (request.Connection.Called.Has(CommandFlags.NoAuthentication | CommandFlags.Secret) || !HasPlace(lengthMax))
            return;
        // What EXEC has sent is no command of the client's.
        byte[][] arguments = request.Spec == request.Connection.Called
            ? Shorten(Secrets.Redact(request.Arguments.List, session.Server.Scripts)) : [[.. "exec"u8]];
        var atSeconds = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        lock (_gate)
        {
            _entries.AddFirst(new Entry(_nextId++, atSeconds, micros, arguments, session.Remote, session.Name));
            while (_entries.Count > lengthMax)
                _entries.RemoveLast();
        }
    }

    internal void Clear()
    {
        lock (_gate)
            _entries.Clear();
    }

    /// <summary>In one second only as many as are kept: where all is slow, noting it must not make it slower.</summary>
    private bool HasPlace(int lengthMax)
    {
        var second = Environment.TickCount64 / 1000;
        if (Interlocked.Exchange(ref _second, second) != second)
            Volatile.Write(ref _leftOfSecond, lengthMax);
        return Volatile.Read(ref _leftOfSecond) > 0 && Interlocked.Decrement(ref _leftOfSecond) >= 0;
    }

    private static byte[][] Shorten(ArgumentList arguments)
    {
        var shown = new byte[Math.Min(arguments.Count, ArgumentsMax)][];
        for (var i = 0; i < shown.Length; i++)
        {
            var argument = arguments[i];
            shown[i] = i == ArgumentsMax - 1 && arguments.Count > ArgumentsMax
                ? Text($"... ({arguments.Count - i} more arguments)")
                : argument.Length <= ArgumentBytesMax ? argument.ToArray()
                : [.. argument[..ArgumentBytesMax], .. Text($"... ({argument.Length - ArgumentBytesMax} more bytes)")];
        }
        return shown;
    }

    private static byte[] Text(string text) => System.Text.Encoding.ASCII.GetBytes(text);

    public sealed record Entry(
        long Id, long AtSeconds, long Micros, byte[][] Arguments, string Client, string ClientName);
}
