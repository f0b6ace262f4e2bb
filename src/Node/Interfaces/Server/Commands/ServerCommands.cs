using System.Globalization;
using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>The node as a whole.</summary>
internal static class ServerCommands
{
    private const CommandFlags Open = CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast;

    public static CommandSpec[] All =>
    [
        Row("info", -1, CommandFlags.Loading | CommandFlags.Stale, StatusReportCommand.Run,
            "Return information and statistics about the node") with { Categories = CommandCategories.Dangerous },
        Row("time", 1, Open, Time, "Return the cluster time, by which keys expire"),
        Row("role", 1, Open | CommandFlags.NoScript, Role, "Return the node's role and its replicas") with
            { Categories = Administration },
        Row("wait", 3, CommandFlags.NoScript, Wait, "Count the replicas known to have the preceding writes") with
            { Categories = CommandCategories.Connection },
        Row("waitaof", 4, CommandFlags.NoScript, WaitForDisks, "Count the replicas that have the writes on disk")
            with { Categories = CommandCategories.Connection | CommandCategories.Blocking },
        Row("monitor", 1, (Open & ~CommandFlags.Fast) | CommandFlags.Admin | CommandFlags.NoScript
            | CommandFlags.NoMulti | CommandFlags.ArbitraryKeys, Monitor, "Stream the commands that clients send"),
        Row("lolwut", -1, CommandFlags.ReadOnly | CommandFlags.Fast, LolWut, "Return the version"),
        Row("pfselftest", 1, CommandFlags.Admin, TestHyperLogLog, "Check the HyperLogLog implementation") with
            { Group = "hyperloglog" },
        Unsupported("debug", -2, CommandFlags.Admin, RespErrorText.DebugRefused),
        Unsupported("shutdown", -1, CommandFlags.Admin | CommandFlags.NoMulti,
            "ERR SHUTDOWN is not supported; send SIGTERM to the node's process to stop it gracefully"),
    ];

    private static void Monitor(ConnectionSession session, ClientRequest request)
    {
        session.IsMonitor = true;
        ConnectionCommands.Ok(request);
    }

    private static void Time(ConnectionSession session, ClientRequest request)
    {
        var micros = session.Server.Options.Time();
        request.Reply.WriteArrayHeader(2);
        request.Reply.WriteBulkInteger(micros / 1_000_000);
        request.Reply.WriteBulkInteger(micros % 1_000_000);
        request.Complete();
    }

    /// <summary>Every node leads some shards. How far a follower is differs from shard to shard: told is the map's
    /// epoch, as in INFO.</summary>
    private static void Role(ConnectionSession session, ClientRequest request)
    {
        var cluster = session.Server.Cluster;
        if (session.Server.Gate.Reason is not null)
        {
            WriteReplicaRole(request.Reply);
            request.Complete();
            return;
        }
        var followers = session.IsStandalone ? [] : FollowerNodes.Of(cluster);
        request.Reply.WriteArrayHeader(3);
        request.Reply.WriteBulk("master"u8);
        request.Reply.WriteInteger(cluster.Map.Epoch);
        request.Reply.WriteArrayHeader(followers.Length);
        foreach (var node in followers)
        {
            request.Reply.WriteArrayHeader(3);
            request.Reply.WriteBulk(node.Host);
            request.Reply.WriteBulkInteger(node.Port);
            request.Reply.WriteBulkInteger(cluster.Map.Epoch);
        }
        request.Complete();
    }

    /// <summary>A cluster that is not the primary has no connection to it, and does not know its address.</summary>
    private static void WriteReplicaRole(RespWriter reply)
    {
        reply.WriteArrayHeader(5);
        reply.WriteBulk("slave"u8);
        reply.WriteBulk("?"u8);
        reply.WriteInteger(0);
        reply.WriteBulk("none"u8);
        reply.WriteInteger(-1);
    }

    /// <summary>Every acknowledged write is on a majority, and replies keep their order: when this one arrives, the
    /// answer holds. It never has to wait.</summary>
    private static void Wait(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        var error = Token.TryInteger(arguments[1], out _) ? CheckTimeout(arguments[2]) : RespErrorText.NotAnInteger;
        if (error is not null)
        {
            request.Fail(error);
            return;
        }
        request.Reply.WriteInteger(session.Server.FollowersInMajority);
        request.Complete();
    }

    /// <summary>Like WAIT, because a majority has synced a write before it is acknowledged. One replica of that
    /// majority counts as the local one.</summary>
    private static void WaitForDisks(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        var error = !Token.TryInteger(arguments[1], out var local) ? RespErrorText.NotAnInteger
            : local is not (0 or 1) ? "ERR value is out of range, value must between 0 and 1"
            : !Token.TryInteger(arguments[2], out var replicas) || replicas < 0 ? RespErrorText.NotPositive
            : CheckTimeout(arguments[3]);
        if (error is not null)
        {
            request.Fail(error);
            return;
        }
        request.Reply.WriteArrayHeader(2);
        request.Reply.WriteInteger(1);
        request.Reply.WriteInteger(session.Server.FollowersInMajority);
        request.Complete();
    }

    public static string? CheckTimeout(ReadOnlySpan<byte> text) =>
        !Token.TryInteger(text, out var timeoutMs) ? "ERR timeout is not an integer or out of range"
        : timeoutMs < 0 ? "ERR timeout is negative" : null;

    private static void TestHyperLogLog(ConnectionSession session, ClientRequest request)
    {
        if (HyperLogLog.PassesSelfTest())
            ConnectionCommands.Ok(request);
        else
            request.Fail("TESTFAILED a HyperLogLog has a wrong estimate or encoding");
    }

    private static void LolWut(ConnectionSession session, ClientRequest request)
    {
        request.Reply.WriteVerbatim(string.Create(
            CultureInfo.InvariantCulture, $"ShardStore, speaking Redis ver. {session.Server.RedisVersion}\n"));
        request.Complete();
    }
}
