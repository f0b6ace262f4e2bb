using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>INFO [section …]. The keyspace section needs the shards' counts; the others are known here.</summary>
internal sealed class StatusReportCommand
{
    private const string Keyspace = "keyspace";

    private readonly HashSet<string> _wanted = new(StringComparer.OrdinalIgnoreCase);

    private StatusReportCommand(ArgumentList arguments)
    {
        for (var i = 1; i < arguments.Count; i++)
            _wanted.Add(RespErrorText.Show(arguments[i]));
        if (_wanted.Count == 0)
            _wanted.Add("default");
    }

    public static void Run(ConnectionSession session, ClientRequest request) =>
        Prepare(session, request, write => write(request.Reply));

    /// <inheritdoc cref="PrepareReply"/>
    public static void Prepare(ConnectionSession session, ClientRequest request, Action<Action<RespWriter>> answer)
    {
        var command = new StatusReportCommand(request.Arguments.List);
        if (command.IsWanted(Keyspace, inDefault: true))
        {
            KeyCensus.Take(session, request, keys => answer(reply => command.Write(session, keys, reply)));
            return;
        }
        answer(reply => command.Write(session, keys: null, reply));
        request.Complete();
    }

    /// <summary>A script cannot wait for the shards, so its report has no keyspace section.</summary>
    public static void RunInScript(ConnectionSession session, ArgumentList arguments, RespWriter reply)
    {
        var command = new StatusReportCommand(arguments);
        CommandException.ThrowIf(
            command._wanted.Contains(Keyspace), "ERR INFO keyspace is not allowed from script; use DBSIZE instead");
        command.Write(session, keys: null, reply);
    }

    private bool IsWanted(string section, bool inDefault) => _wanted.Contains(section) || _wanted.Contains("all")
        || _wanted.Contains("everything") || (inDefault && _wanted.Contains("default"));

    private void Write(ConnectionSession session, DatabaseKeys[]? keys, RespWriter reply) =>
        reply.WriteVerbatim(StatusReport.Build(session, IsWanted, keys));
}
