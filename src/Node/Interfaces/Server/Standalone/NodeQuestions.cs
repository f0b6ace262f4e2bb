using ShardStore.Engine;
using ShardStore.Node.Coordination.Cluster;

namespace ShardStore.Node.Interfaces.Server.Standalone;

/// <summary>Asks other nodes about their waiting clients and their scripts, and answers them. Thread-safe.</summary>
internal sealed class NodeQuestions(ServerState server)
{
    private MetadataAccess? _access;

    private IEnumerable<int> ScriptPeers => server.Cluster.Map.Nodes.Select(static node => node.Number)
        .Where(node => node != server.Cluster.SelfNode && Features.RemoteScripts.IsEnabledAt(server.Cluster.Map.Level));

    /// <summary>Must be called before the loops start, unless the server belongs to no cluster.</summary>
    public void Connect(MetadataAccess access)
    {
        _access = access;
        access.Control.Handle([ControlKind.ServeWaiters, ControlKind.FindScript, ControlKind.KillScripts],
            (question, done) => Answer(question, reply => access.Host.Mailbox.Post(() => done(reply))));
    }

    /// <summary>Calls back once the clients of all nodes that wait for the key have been served.</summary>
    public void ServeWaiters(byte[] key, Action done) => Ask(
        server.Awaited.Of(key).Select(static wait => wait.Node).Distinct(),
        new() { Id = 0, Kind = ControlKind.ServeWaiters, Arguments = [key] }, _ => done());

    /// <summary>Copies a script into this node's cache if another node has it.</summary>
    public void FetchScript(byte[] digest, Action done)
    {
        var flushed = server.Scripts.State.Versions.Flushed;
        Ask(ScriptPeers, new() { Id = 0, Kind = ControlKind.FindScript, Arguments = [digest] }, replies =>
        {
            // A node that has yet to apply SCRIPT FLUSH must not bring a script back.
            if (Array.Find(replies, reply => reply.Ok && (long)reply.Index >= flushed) is { } found)
                server.Scripts.Adopt(found.Reply, flushed);
            done();
        });
    }

    /// <summary>Returns null if any node has stopped a script, and otherwise the error.</summary>
    public Task<string?> KillScriptsAsync(bool isFunction)
    {
        var result = new TaskCompletionSource<string?>();
        var question = new ControlRequest { Id = 0, Kind = ControlKind.KillScripts, Index = isFunction ? 1u : 0 };
        Ask(ScriptPeers.Prepend(server.Cluster.SelfNode), question, replies => result.SetResult(
            Array.Exists(replies, static reply => reply.Ok) ? null
            : (Array.Find(replies, static reply => reply.Error.StartsWith("BUSY", StringComparison.Ordinal))
                ?? replies[0]).Error));
        return result.Task;
    }

    private void Ask(IEnumerable<int> nodes, ControlRequest question, Action<ControlReply[]> done)
    {
        int[] asked = [.. nodes.Where(node => node == server.Cluster.SelfNode || server.Cluster.IsReachable(node))];
        var (replies, open) = (new ControlReply[asked.Length], asked.Length);
        if (open == 0)
            done(replies);
        foreach (var (place, node) in asked.Index())
        {
            if (node == server.Cluster.SelfNode)
                Answer(question, OnReply);
            else
                _access!.Host.Mailbox.Post(() => _access.Control.Ask(node, question, OnReply));

            void OnReply(ControlReply reply)
            {
                replies[place] = reply;
                if (Interlocked.Decrement(ref open) == 0)
                    done(replies);
            }
        }
    }

    private void Answer(ControlRequest question, Action<ControlReply> done)
    {
        var (reply, scripts) = (new ControlReply { Id = question.Id, Ok = true }, server.Scripts);
        var flushed = (ulong)scripts.State.Versions.Flushed;
        switch (question)
        {
            case { Kind: ControlKind.ServeWaiters, Arguments: [var key] }:
                server.Blocked.Serve(key, server.NowMs, () => done(reply));
                break;
            case { Kind: ControlKind.FindScript, Arguments: [var digest] } when scripts.FindScript(digest) is { } found:
                done(reply with { Index = flushed, Reply = found.Source });
                break;
            case { Kind: ControlKind.KillScripts }:
                var error = scripts.Running.Kill(isFunction: question.Index == 1);
                done(reply with { Ok = error is null, Error = error ?? "" });
                break;
            default:
                done(reply with { Ok = false });
                break;
        }
    }
}
