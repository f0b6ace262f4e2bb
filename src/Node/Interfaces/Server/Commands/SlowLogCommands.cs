using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>SLOWLOG, COMMANDLOG and LATENCY: what took long on this node, as clients have met it.</summary>
internal static class SlowLogCommands
{
    private const CommandFlags Flags =
        CommandFlags.Admin | CommandFlags.Loading | CommandFlags.Stale | CommandFlags.NoScript;
    private const int ShownByDefault = 10;

    public static CommandSpec[] All =>
    [
        new("slowlog", -2, Flags, "Inspect the slow log")
        {
            Subcommands =
            [
                Row("slowlog|get", -2, Flags, Get),
                Row("slowlog|len", 2, Flags, static (session, request) =>
                    Number(request, session.Server.SlowLog.Entries.Length)),
                Row("slowlog|reset", 2, Flags, static (session, request) =>
                {
                    session.Server.SlowLog.Clear();
                    ConnectionCommands.Ok(request);
                }),
                CommandSpec.Help("slowlog"),
            ],
        },
        new("commandlog", -2, Flags, "Inspect the logs of slow commands, large requests and large replies")
        {
            Subcommands =
            [
                OnLog("commandlog|get", 4, WriteEntries),
                OnLog("commandlog|len", 3, static (log, request) => Number(request, log.Entries.Length)),
                OnLog("commandlog|reset", 3, static (log, request) =>
                {
                    log.Clear();
                    ConnectionCommands.Ok(request);
                }),
                CommandSpec.Help("commandlog"),
            ],
        },
        new("latency", -2, Flags, "Report command latencies")
        {
            Subcommands =
            [
                Row("latency|latest", 2, Flags, Latest),
                Row("latency|history", 3, Flags, History),
                Row("latency|reset", -2, Flags, Reset),
                Row("latency|histogram", -2, Flags, Histogram),
                Row("latency|doctor", 2, Flags, LatencyReports.Diagnose),
                Row("latency|graph", 3, Flags, LatencyReports.Draw),
                CommandSpec.Help("latency"),
            ],
        },
    ];

    /// <summary>The last argument names the log.</summary>
    private static CommandSpec OnLog(string name, int arity, Action<SlowLog, ClientRequest> handler) =>
        Row(name, arity, Flags, (session, request) =>
        {
            var type = request.Arguments[arity - 1];
            if (Token.Is(type, "slow"u8))
                handler(session.Server.SlowLog, request);
            else if (Token.Is(type, "large-request"u8))
                handler(session.Server.Live.LargeRequestLog.Log, request);
            else if (Token.Is(type, "large-reply"u8))
                handler(session.Server.Live.LargeReplyLog.Log, request);
            else
                request.Fail("ERR type should be one of the following: slow, large-request, large-reply");
        });

    private static void Number(ClientRequest request, int number)
    {
        request.Reply.WriteInteger(number);
        request.Complete();
    }

    private static void Get(ConnectionSession session, ClientRequest request)
    {
        if (request.Arguments.Count > 3)
            request.Fail(RespErrorText.WrongArity("slowlog|get"));
        else
            WriteEntries(session.Server.SlowLog, request);
    }

    private static void WriteEntries(SlowLog log, ClientRequest request)
    {
        long count = ShownByDefault;
        if (request.Arguments.Count > 2 && (!Token.TryInteger(request.Arguments[2], out count) || count < -1))
        {
            request.Fail("ERR count should be greater than or equal to -1");
            return;
        }
        var entries = log.Entries;
        var shown = count < 0 ? entries.Length : (int)Math.Min(count, entries.Length);
        var reply = request.Reply;
        reply.WriteArrayHeader(shown);
        foreach (var entry in entries.AsSpan(0, shown))
        {
            reply.WriteArrayHeader(6);
            reply.WriteInteger(entry.Id);
            reply.WriteInteger(entry.AtSeconds);
            reply.WriteInteger(entry.Micros);
            reply.WriteArrayHeader(entry.Arguments.Length);
            foreach (var argument in entry.Arguments)
                reply.WriteBulk(argument);
            reply.WriteBulk(entry.Client);
            reply.WriteBulk(entry.ClientName);
        }
        request.Complete();
    }

    private static void Latest(ConnectionSession session, ClientRequest request)
    {
        var latest = session.Server.Latency.Latest;
        request.Reply.WriteArrayHeader(latest.Length);
        foreach (var (name, newest, worstMs) in latest)
        {
            request.Reply.WriteArrayHeader(4);
            request.Reply.WriteBulk(name);
            request.Reply.WriteInteger(newest.AtSeconds);
            request.Reply.WriteInteger(newest.Ms);
            request.Reply.WriteInteger(worstMs);
        }
        request.Complete();
    }

    private static void History(ConnectionSession session, ClientRequest request)
    {
        var samples = session.Server.Latency.HistoryOf(RespErrorText.Show(request.Arguments[2]));
        request.Reply.WriteArrayHeader(samples.Length);
        foreach (var sample in samples)
        {
            request.Reply.WriteArrayHeader(2);
            request.Reply.WriteInteger(sample.AtSeconds);
            request.Reply.WriteInteger(sample.Ms);
        }
        request.Complete();
    }

    private static void Reset(ConnectionSession session, ClientRequest request)
    {
        var count = request.Arguments.Count == 2 ? session.Server.Latency.Reset(null) : 0;
        for (var i = 2; i < request.Arguments.Count; i++)
            count += session.Server.Latency.Reset(RespErrorText.Show(request.Arguments[i]));
        Number(request, count);
    }

    /// <summary>Of the named commands, a container standing for its subcommands, or of all that were called.</summary>
    private static void Histogram(ConnectionSession session, ClientRequest request)
    {
        var calls = session.Server.Calls;
        IEnumerable<CommandSpec> specs = AllCommands.Table.WithSubcommands;
        if (request.Arguments.Count > 2)
        {
            var named = new List<CommandSpec>();
            for (var i = 2; i < request.Arguments.Count; i++)
            {
                if (CommandCommands.FindListed(request.Arguments[i]) is { } spec)
                    named.AddRange([spec, .. spec.Subcommands]);
            }
            specs = named.Distinct();
        }
        var found = specs.Select(spec => (spec.Name, Spans: calls.SpansOf(spec))).Where(row => row.Spans.Count > 0)
            .ToArray();
        request.Reply.WriteMapHeader(found.Length);
        foreach (var (name, spans) in found)
        {
            request.Reply.WriteBulk(name);
            request.Reply.WriteMapHeader(2);
            request.Reply.WriteBulk("calls"u8);
            request.Reply.WriteInteger(spans[^1].Count);
            request.Reply.WriteBulk("histogram_usec"u8);
            request.Reply.WriteMapHeader(spans.Count);
            foreach (var (endMicros, count) in spans)
            {
                request.Reply.WriteInteger(endMicros);
                request.Reply.WriteInteger(count);
            }
        }
        request.Complete();
    }
}
