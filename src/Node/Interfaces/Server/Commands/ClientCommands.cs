using System.Globalization;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Blocking;
using ShardStore.Node.Interfaces.Server.Tracking;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>CLIENT: what connections are called and how they want to be treated.</summary>
internal static class ClientCommands
{
    /// <summary>The slow log and the ACL log keep names after their connections have ended.</summary>
    private const int NameBytesMax = 65_535;

    private const CommandFlags Flags = CommandFlags.NoScript | CommandFlags.Loading | CommandFlags.Stale;

    public static CommandSpec[] All =>
    [
        new("client", -2, Flags, "Manage connections")
        {
            Subcommands =
            [
                Row("client|id", 2, Flags, Id),
                Row("client|getname", 2, Flags, GetName),
                Row("client|setname", 3, Flags, SetName),
                Row("client|setinfo", 4, Flags, SetInfo),
                Row("client|info", 2, Flags, Info),
                Row("client|list", -2, Flags, List) with { Categories = Administration },
                Row("client|kill", -3, Flags, ClientKill.Run) with { Categories = Administration },
                Row("client|unblock", -3, Flags, Unblock) with { Categories = Administration },
                Row("client|pause", -3, Flags, Pause) with { Categories = Administration },
                Row("client|unpause", 2, Flags, Unpause) with { Categories = Administration },
                Row("client|no-evict", 3, Flags, static (session, request) =>
                    SetSwitch(request, value => session.IsNoEvict = value)) with { Categories = Administration },
                Row("client|no-touch", 3, Flags, static (session, request) =>
                    SetSwitch(request, value => session.IsNoTouch = value)),
                Row("client|reply", 3, Flags, Reply),
                Row("client|maint_notifications", -3, Flags, Maintenance),
                Row("client|tracking", -3, Flags, TrackingCommands.Tracking),
                Row("client|trackinginfo", 2, Flags, TrackingCommands.Report),
                Row("client|caching", 3, Flags, TrackingCommands.Caching),
                Row("client|getredir", 2, Flags, TrackingCommands.GetRedirect),
                CommandSpec.Help("client") with { Categories = CommandCategories.Connection },
            ],
        },
    ];

    /// <summary>Returns null if the connection may keep the name, which may hold what prints and is no blank.</summary>
    public static string? CheckName(
        ConnectionSession session, ReadOnlySpan<byte> bytes, out string name, string subject = "Client names")
    {
        name = "";
        if (bytes.ContainsAnyExceptInRange((byte)'!', (byte)'~'))
            return $"ERR {subject} cannot contain spaces, newlines or special characters.";
        if (bytes.Length > NameBytesMax)
            return $"ERR the name has {bytes.Length} bytes; at most {NameBytesMax} are allowed";
        name = Encoding.ASCII.GetString(bytes);
        return session.TryKeep(sizeof(char) * name.Length) ? null : session.Server.Memory.StateRefusal;
    }

    internal static string Describe(ConnectionSession session)
    {
        var now = session.Server.NowMicros;
        var flags = (session.IsListening ? "P" : "") + (session.Transaction.IsOpen ? "x" : "")
            + (session.Blocked is { IsWaiting: true } ? "b" : "") + (session.IsMonitor ? "O" : "")
            + (session.Tracking?.Mode switch { null => "", TrackingMode.Broadcast => "tB", _ => "t" })
            + (session.IsReadOnly ? "r" : "") + (session.IsNoEvict ? "e" : "") + (session.IsNoTouch ? "T" : "");
        var listens = session.Subscriptions;
        var queued = session.Transaction.IsOpen ? session.Transaction.Queue.Count : -1;
        var held = session.Connection?.Usage ?? default;
        return string.Create(CultureInfo.InvariantCulture,
            $"id={session.Id} addr={session.Remote} laddr={session.Local} fd={session.Connection?.Descriptor ?? -1} "
            + $"name={session.Name} "
            + $"age={(now - session.CreatedMicros) / 1_000_000} idle={(now - session.LastUsedMicros) / 1_000_000} "
            + $"flags={(flags.Length == 0 ? "N" : flags)} db={session.Database} "
            + $"sub={listens?.CountOf(SubscriptionKind.Channel) ?? 0} "
            + $"psub={listens?.CountOf(SubscriptionKind.Pattern) ?? 0} "
            + $"ssub={listens?.CountOf(SubscriptionKind.Sharded) ?? 0} multi={queued} "
            + $"watch={session.Transaction.Watched.Count} qbuf={held.InputBytes} qbuf-free={held.FreeInputBytes} "
            + $"argv-mem={held.RequestBytes} multi-mem={session.Transaction.QueueMemoryBytes} "
            // The reply buffer grows to its peak, and stays there until it is trimmed.
            + $"rbs={held.ReplyCapacity} rbp={held.ReplyCapacity} obl={held.ReplyBytes} "
            + $"oll={held.QueuedReplies} omem={held.UnsentBytes} "
            + $"tot-mem={held.TotalBytes} events={(held.UnsentBytes > 0 ? "rw" : "r")} "
            + $"cmd={session.LastCommand} user={session.Account?.Name ?? "default"} "
            + $"redir={session.Tracking?.RedirectId ?? -1} resp={session.Protocol} "
            + $"lib-name={session.LibraryName} lib-ver={session.LibraryVersion} io-thread={session.LoopIndex}\n");
    }

    private static void Id(ConnectionSession session, ClientRequest request)
    {
        request.Reply.WriteInteger(session.Id);
        request.Complete();
    }

    private static void GetName(ConnectionSession session, ClientRequest request)
    {
        if (session.Name.Length == 0)
            request.Reply.WriteNull();
        else
            request.Reply.WriteBulk(session.Name);
        request.Complete();
    }

    private static void SetName(ConnectionSession session, ClientRequest request)
    {
        if (CheckName(session, request.Arguments[2], out var name) is { } error)
        {
            request.Fail(error);
            return;
        }
        session.Name = name;
        ConnectionCommands.Ok(request);
    }

    private static void SetInfo(ConnectionSession session, ClientRequest request)
    {
        var option = request.Arguments[2];
        if (CheckName(session, request.Arguments[3], out var value, RespErrorText.Show(option)) is { } error)
        {
            request.Fail(error);
            return;
        }
        if (Token.Is(option, "LIB-NAME"u8))
            session.LibraryName = value;
        else if (Token.Is(option, "LIB-VER"u8))
            session.LibraryVersion = value;
        else
        {
            request.Fail($"ERR Unrecognized option '{RespErrorText.Show(option)}'");
            return;
        }
        ConnectionCommands.Ok(request);
    }

    private static void Info(ConnectionSession session, ClientRequest request)
    {
        request.Reply.WriteVerbatim(Describe(session));
        request.Complete();
    }

    private static void List(ConnectionSession session, ClientRequest request)
    {
        var filter = new ClientFilter(session);
        if (filter.Parse(request.Arguments.List) is { } error)
        {
            request.Fail(error);
            return;
        }
        var text = new StringBuilder();
        foreach (var connection in filter.Select())
            text.Append(Describe(connection.Session));
        request.Reply.WriteVerbatim(text.ToString());
        request.Complete();
    }

    private static void Unblock(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        var isError = arguments.Count == 4 && Token.Is(arguments[3], "ERROR"u8);
        if (arguments.Count > 4 || (arguments.Count == 4 && !isError && !Token.Is(arguments[3], "TIMEOUT"u8)))
        {
            request.Reply.WriteError("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
        }
        else if (Token.TryInteger(request.Reply, arguments[2], out var id))
        {
            var call = session.Server.Connections.Find(id)?.Session.Blocked;
            var wasBlocked = call?.Interrupt(isError ? Interruption.Error : Interruption.Timeout) == true;
            request.Reply.WriteInteger(wasBlocked ? 1 : 0);
        }
        request.Complete();
    }

    /// <summary>CLIENT PAUSE timeout [WRITE|ALL].</summary>
    private static void Pause(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        var holdsReads = arguments.Count == 3 || Token.Is(arguments[3], "ALL"u8);
        var error = arguments.Count > 4 ? RespErrorText.Syntax
            : holdsReads || Token.Is(arguments[3], "WRITE"u8) ? ServerCommands.CheckTimeout(arguments[2])
            : "ERR CLIENT PAUSE mode must be WRITE or ALL";
        if (error is null && Token.Integer(arguments[2]) > long.MaxValue - (session.Server.Options.Time() / 1000))
            error = "ERR timeout is out of range";
        if (error is not null)
        {
            request.Fail(error);
            return;
        }
        var pausing = session.Server.ClusterPause.BeginAsync(
            Token.Integer(arguments[2]), holdsReads, session.IsStandalone);
        ReplyAfter(session, request, pausing);
    }

    private static void Unpause(ConnectionSession session, ClientRequest request) =>
        ReplyAfter(session, request, session.Server.ClusterPause.EndAsync());

    /// <summary>A transaction cannot wait for the other nodes.</summary>
    private static void ReplyAfter(ConnectionSession session, ClientRequest request, Task<string?> change)
    {
        if (request.IsDetached)
            ConnectionCommands.Ok(request);
        else
            BackgroundCommand.Run(session, request, () => change, () => ConnectionCommands.Ok(request));
    }

    private static void SetSwitch(ClientRequest request, Action<bool> set)
    {
        var word = request.Arguments[2];
        if (!Token.Is(word, "ON"u8) && !Token.Is(word, "OFF"u8))
        {
            request.Fail(RespErrorText.Syntax);
            return;
        }
        set(Token.Is(word, "ON"u8));
        ConnectionCommands.Ok(request);
    }

    private static void Reply(ConnectionSession session, ClientRequest request)
    {
        var word = request.Arguments[2];
        if (Token.Is(word, "ON"u8))
        {
            session.ReplyMode = ReplyMode.On;
            request.Connection.IsSilent = false;
            ConnectionCommands.Ok(request);
            return;
        }
        if (!Token.Is(word, "OFF"u8) && !Token.Is(word, "SKIP"u8))
        {
            request.Fail(RespErrorText.Syntax);
            return;
        }
        if (session.ReplyMode != ReplyMode.Off)
            session.ReplyMode = Token.Is(word, "OFF"u8) ? ReplyMode.Off : ReplyMode.SkipNext;
        request.Connection.IsSilent = true;
        request.Complete();
    }

    /// <summary>Pushes need RESP3; in RESP2 the error tells clients to go on without.</summary>
    private static void Maintenance(ConnectionSession session, ClientRequest request)
    {
        var isOn = Token.Is(request.Arguments[2], "ON"u8);
        if (!isOn && !Token.Is(request.Arguments[2], "OFF"u8))
        {
            request.Fail(RespErrorText.Syntax);
            return;
        }
        if (isOn && session.Protocol < 3)
        {
            request.Fail("ERR MAINT_NOTIFICATIONS needs RESP3: send HELLO 3 first");
            return;
        }
        session.WantsMaintenance = isOn;
        ConnectionCommands.Ok(request);
    }
}
