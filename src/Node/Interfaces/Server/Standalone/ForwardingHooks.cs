using System.Runtime.CompilerServices;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Node.Interfaces.Server.Tracking;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Standalone;

/// <summary>The client's node authorizes a command, but the calls of a script can be authorized only where it runs.
/// Scripts are therefore described by their user, followed by a command and its first argument for each of them. An
/// empty command is followed by the error of a failed lookup.</summary>
internal sealed class ForwardingHooks(ServerState server) : IForwardingHooks
{
    private readonly ConditionalWeakTable<Account, ConnectionSession> _sessions = [];

    public PipelineOrder PipelineOrder => server.Live.PipelineOrder;

    public void DescribeScripts(ClientRequest request, bool withSources, RespArguments into)
    {
        into.Add(Encoding.UTF8.GetBytes(((ClientScriptCall)request.Script!).UserName));
        foreach (var (program, error) in request.Script.Programs)
        {
            var source = withSources ? (program as EvalScript)?.Source : null;
            into.Add(program is null ? [] : source is not null ? "eval"u8
                : program is EvalScript ? "evalsha"u8 : "fcall"u8);
            into.Add(source ?? Encoding.UTF8.GetBytes(program?.Name ?? error!));
        }
    }

    public bool TryAccept(int fromNode, ClientRequest request, ArgumentList scripts)
    {
        if (server.IsSuspended)
            return false;
        if (request.Options.WatchesKeys)
        {
            var watcher = (Table: server.KeyChanges.Tracking, Node: server.Interests!.ListenerFor(fromNode));
            ShardCommands.VisitKeys(request.Spec, request.Arguments.List, watcher,
                static (watcher, _, key) => watcher.Table.Track(key, watcher.Node));
        }
        if (!request.IsWrite && server.Live.Events.Wants(KeyEventKinds.Missed))
            request.MissedKeys = [];
        return scripts.Count == 0 || TryAttachScripts(fromNode, request, scripts);
    }

    public void OnServed(ClientRequest request, long nowMicros) => AnswerCounts.AddServed(server, request, nowMicros);

    private bool TryAttachScripts(int fromNode, ClientRequest request, ArgumentList scripts)
    {
        if (!server.Users.IsCurrent || server.Users.Accounts.Find(Encoding.UTF8.GetString(scripts[0])) is not { } user)
            return false;
        request.Script = new ClientScriptCall(_sessions.GetOrAdd(user, ConnectionSession.OnBehalfOf, server), request)
        {
            Reads = request.Options.WatchesKeys
                ? new ScriptReads(server.KeyChanges.Tracking, server.Interests!.ListenerFor(fromNode), request) : null,
        };
        for (var i = 1; i + 1 < scripts.Count; i += 2)
        {
            var command = AllCommands.Table.Find(scripts[i]);
            var found = command is null ? (null, Encoding.UTF8.GetString(scripts[i + 1]))
                : server.Scripts.Find(command, scripts[i + 1]);
            if (command?.Name == "evalsha" && found is (null, _))
                return false;
            request.Script.Programs.Add(found);
        }
        return true;
    }
}
