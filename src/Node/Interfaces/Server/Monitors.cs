using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>The connections that have sent MONITOR. They see the commands of this node's clients as they arrive, and on
/// the standalone port those of all nodes. Thread-safe.</summary>
internal sealed class Monitors(ServerState server)
{
    /// <summary>Escaping a huge command would hold up the loop.</summary>
    private const int LineCharsMax = 64 << 10;

    private ImmutableArray<RespConnection> _connections = [];

    public bool IsWatched => !_connections.IsEmpty || server.Interests is { Monitoring.Length: > 0 };

    public bool HasStandalone => _connections.Any(connection => connection.Session.IsStandalone);

    public static bool IsAllowedBy(UserRights rights) =>
        rights.Check(AllCommands.Table.Find("monitor"u8)!, new ArgumentList("monitor"u8, [7])).IsNone;

    public void Set(RespConnection connection, bool isMonitor)
    {
        ImmutableInterlocked.Update(ref _connections, all => isMonitor ? all.Add(connection) : all.Remove(connection));
        server.Interests?.Update();
    }

    public void Report(ConnectionSession session, CommandSpec spec, ArgumentList arguments)
    {
        if (LineOf(session.Database, session.Remote, spec, arguments) is { } line)
            Publish(line, isForwarded: false);
    }

    /// <summary>As in Redis, administrative commands are left out, and passwords are never shown.</summary>
    public byte[]? LineOf(int database, string caller, CommandSpec spec, ArgumentList arguments)
    {
        if (spec.Categories.HasFlag(CommandCategories.Admin))
            return null;
        var (seconds, micros) = Math.DivRem(server.Options.Time(), 1_000_000);
        var line = new StringBuilder();
        line.Append(CultureInfo.InvariantCulture, $"+{seconds}.{micros:D6} [{database} {caller}]");
        var visible = Secrets.VisibleCount(arguments, server.Scripts);
        for (var i = 0; i < arguments.Count && line.Length < LineCharsMax; i++)
            AppendQuoted(line, i < visible ? arguments[i] : Secrets.Placeholder);
        line.Append(line.Length < LineCharsMax ? "\r\n" : " \"(truncated)\"\r\n");
        return Encoding.ASCII.GetBytes(line.ToString());
    }

    /// <summary>What another node's client has caused is shown only on the standalone port.</summary>
    public void Publish(byte[] line, bool isForwarded)
    {
        Show(line, isForwarded);
        server.Interests?.SendToMonitors(line);
    }

    public void Show(byte[] line, bool isRemote)
    {
        foreach (var connection in _connections)
        {
            if (!isRemote || connection.Session.IsStandalone)
                connection.Push(line);
        }
    }

    private static void AppendQuoted(StringBuilder line, ReadOnlySpan<byte> argument)
    {
        line.Append(" \"");
        for (var i = 0; i < argument.Length && line.Length < LineCharsMax; i++)
        {
            if ("\\\"\n\r\t\a\b"u8.IndexOf(argument[i]) is >= 0 and var escape)
                line.Append('\\').Append("\\\"nrtab"[escape]);
            else if (argument[i] is >= (byte)' ' and <= (byte)'~')
                line.Append((char)argument[i]);
            else
                line.Append(CultureInfo.InvariantCulture, $"\\x{argument[i]:x2}");
        }
        line.Append('"');
    }
}
