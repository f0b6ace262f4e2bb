using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Tracking;

/// <summary>The subcommands of CLIENT for client-side caching.</summary>
internal static class TrackingCommands
{
    private const int PrefixesMax = 256;

    /// <summary>CLIENT TRACKING ON|OFF [REDIRECT id] [PREFIX prefix ...] [BCAST] [OPTIN] [OPTOUT] [NOLOOP].</summary>
    public static void Tracking(ConnectionSession session, ClientRequest request)
    {
        try
        {
            var options = ParseOptions(session, request.Arguments.List.Slice(3));
            if (Token.Is(request.Arguments[2], "OFF"u8))
                session.StopTracking();
            else if (Token.Is(request.Arguments[2], "ON"u8))
                Start(session, options);
            else
                throw new CommandException(RespErrorText.Syntax);
            ConnectionCommands.Ok(request);
        }
        catch (CommandException invalid)
        {
            request.Fail(invalid.Message);
        }
    }

    public static void Caching(ConnectionSession session, ClientRequest request)
    {
        var isYes = Token.Is(request.Arguments[2], "YES"u8);
        if (!isYes && !Token.Is(request.Arguments[2], "NO"u8))
        {
            request.Fail(RespErrorText.Syntax);
        }
        else if (session.Tracking?.Mode != (isYes ? TrackingMode.OptIn : TrackingMode.OptOut))
        {
            request.Fail($"ERR CLIENT CACHING {(isYes ? "YES" : "NO")} is only valid when tracking is enabled in "
                + $"{(isYes ? "OPTIN" : "OPTOUT")} mode.");
        }
        else
        {
            session.Tracking.IsOpted = true;
            ConnectionCommands.Ok(request);
        }
    }

    public static void GetRedirect(ConnectionSession session, ClientRequest request)
    {
        request.Reply.WriteInteger(session.Tracking?.RedirectId ?? -1);
        request.Complete();
    }

    public static void Report(ConnectionSession session, ClientRequest request)
    {
        var (tracking, reply) = (session.Tracking, request.Reply);
        string[] flags = tracking?.Mode switch
        {
            null => ["off"],
            TrackingMode.Broadcast => ["on", "bcast"],
            TrackingMode.OptIn => tracking.IsOpted ? ["on", "optin", "caching-yes"] : ["on", "optin"],
            TrackingMode.OptOut => tracking.IsOpted ? ["on", "optout", "caching-no"] : ["on", "optout"],
            _ => ["on"],
        };
        if (tracking is { Writer: not 0 })
            flags = [.. flags, "noloop"];
        if (tracking is { RedirectId: > 0 } && session.Server.Connections.Find(tracking.RedirectId) is null)
            flags = [.. flags, "broken_redirect"];
        reply.WriteMapHeader(3);
        reply.WriteBulk("flags"u8);
        reply.WriteSetHeader(flags.Length);
        Array.ForEach(flags, reply.WriteBulk);
        reply.WriteBulk("redirect"u8);
        reply.WriteInteger(tracking?.RedirectId ?? -1);
        reply.WriteBulk("prefixes"u8);
        reply.WriteArrayHeader(tracking?.Prefixes.Length ?? 0);
        foreach (var prefix in tracking?.Prefixes ?? [])
            reply.WriteBulk(prefix);
        request.Complete();
    }

    private static void Start(ConnectionSession session, Options options)
    {
        var (mode, redirectId, added, isNoLoop) = options;
        CommandException.ThrowIf(
            added.Count > 0 && mode != TrackingMode.Broadcast, "ERR PREFIX option requires BCAST mode to be enabled");
        CommandException.ThrowIf(session.Tracking is { } current && current.Mode != mode,
            "ERR You can't switch the tracking mode before disabling tracking for this client");
        CommandException.ThrowIf(mode == TrackingMode.Broadcast && session.Account?.Rights.MayTrackPrefixes != true,
            "NOPERM BCAST reports the keys of all databases, but this user is restricted to some; omit BCAST");
        byte[][] prefixes = [.. (session.Tracking?.Prefixes ?? []).Union(
            mode == TrackingMode.Broadcast ? added.DefaultIfEmpty([]) : [], new KeyComparer())];
        CommandException.ThrowIf(prefixes.Length > PrefixesMax, $"ERR at most {PrefixesMax} prefixes can be tracked");
        foreach (var prefix in prefixes)
        {
            if (prefix.Length > ShardCommands.KeyBytesMax)
                throw new CommandException(ShardCommands.KeyTooLong(prefix.Length));
            if (Array.Find(prefixes, other => other != prefix && prefix.AsSpan().StartsWith(other)) is { } shorter)
            {
                throw new CommandException($"ERR Prefix '{RespErrorText.Show(prefix)}' overlaps with the prefix "
                    + $"'{RespErrorText.Show(shorter)}'. Prefixes for a single client must not overlap.");
            }
        }
        if (!session.TryKeep(ClientTracking.MemoryBytesOf(prefixes) - (session.Tracking?.PrefixBytes ?? 0)))
            throw new CommandException(session.Server.Memory.StateRefusal);
        var tracking = session.StartTracking(mode, prefixes);
        tracking.RedirectId = redirectId;
        // Client ids repeat after a restart, and among the cluster ports.
        if (isNoLoop != (tracking.Writer != 0))
            tracking.Writer = isNoLoop ? session.Server.Options.Random.NextInt64() | 1 : 0;
    }

    private static Options ParseOptions(ConnectionSession session, ArgumentList options)
    {
        var (mode, redirectId, prefixes, isNoLoop) = (TrackingMode.Default, 0L, new List<byte[]>(), false);
        for (var i = 0; i < options.Count; i++)
        {
            switch (RespErrorText.Show(options[i]).ToUpperInvariant())
            {
                case "REDIRECT" when i + 1 < options.Count:
                    CommandException.ThrowIf(
                        session.Server.Connections.Find(redirectId = Token.Integer(options[++i])) is null,
                        "ERR The client ID you want redirect to does not exist");
                    break;
                case "PREFIX" when i + 1 < options.Count:
                    prefixes.Add(options[++i].ToArray());
                    break;
                case ("BCAST" or "OPTIN" or "OPTOUT") and var word:
                    var chosen = word == "BCAST" ? TrackingMode.Broadcast : Enum.Parse<TrackingMode>(word, true);
                    CommandException.ThrowIf(mode != TrackingMode.Default && mode != chosen,
                        "ERR only one of BCAST, OPTIN and OPTOUT can be used");
                    mode = chosen;
                    break;
                case "NOLOOP":
                    isNoLoop = true;
                    break;
                default:
                    throw new CommandException(RespErrorText.Syntax);
            }
        }
        return new Options(mode, redirectId, prefixes, isNoLoop);
    }

    private sealed record Options(TrackingMode Mode, long RedirectId, List<byte[]> Prefixes, bool IsNoLoop);
}
