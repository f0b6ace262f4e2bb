using ShardStore.Engine;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Interfaces.Server.Standalone;

/// <summary>Asks other nodes about their waiting clients and their scripts, and answers them. Thread-safe.</summary>
internal sealed class StandaloneQuestions(ServerState server)
{
    private static readonly RequestFormat<byte[]> s_bytes =
        new(bytes => new() { Arguments = [bytes] }, Formats.FirstArgument);

    private static readonly Question<byte[], Empty> s_serveWaiters =
        new(ControlKind.ServeWaiters, s_bytes, Formats.NoReply);

    private static readonly Question<byte[], FoundScript> s_findScript = new(ControlKind.FindScript, s_bytes, new(
        found => new() { Ok = true, Reply = found.Source, Index = (ulong)found.FlushVersion },
        wire => new(wire.Reply, (long)wire.Index)));

    /// <summary>The request is true for functions.</summary>
    private static readonly Question<bool, Empty> s_killScripts = new(
        ControlKind.KillScripts,
        new(isFunction => new() { Index = isFunction ? 1u : 0 }, wire => wire.Index == 1),
        Formats.NoReply);

    private MetadataAccess? _access;

    private IEnumerable<int> ScriptPeers => server.Cluster.Map.Nodes.Select(static node => node.Number)
        .Where(node => node != server.Cluster.SelfNode);

    /// <summary>Must be called before the loops start, unless the server belongs to no cluster.</summary>
    public void Connect(MetadataAccess access)
    {
        _access = access;
        access.Questions.Serve(s_serveWaiters, (key, done) =>
            server.Blocked.Serve(key, server.NowMs, () => access.Host.Mailbox.Post(() => done(new Empty()))));
        access.Questions.Serve(s_findScript, digest =>
        {
            var flushed = server.Scripts.State.Versions.Flushed;
            return server.Scripts.FindScript(digest) is { } found
                ? new FoundScript(found.Source, flushed) : new Refusal("this node does not have the script");
        });
        access.Questions.Serve(s_killScripts, isFunction =>
            server.Scripts.Running.Kill(isFunction) is { } error ? new Refusal(error) : new Empty());
    }

    /// <summary>Calls back once the clients of all nodes that wait for the key have been served.</summary>
    public void ServeWaiters(byte[] key, Action done)
    {
        var nodes = server.Awaited.Of(key).Select(static wait => wait.Node).Distinct();
        if (_access is null)
            server.Blocked.Serve(key, server.NowMs, done);
        else
            Gather(nodes, s_serveWaiters, key, _ => done());
    }

    /// <summary>Copies a script into this node's cache if another node has it.</summary>
    public void FetchScript(byte[] digest, Action done)
    {
        var flushed = server.Scripts.State.Versions.Flushed;
        Gather(ScriptPeers, s_findScript, digest, answers =>
        {
            // A node that has yet to apply SCRIPT FLUSH must not bring a script back.
            if (answers.FirstOrDefault(answer => answer.Value?.FlushVersion >= flushed).Value is { } found)
                server.Scripts.Adopt(found.Source, flushed);
            done();
        });
    }

    /// <summary>Returns null if any node has stopped a script, and otherwise the error.</summary>
    public Task<string?> KillScriptsAsync(bool isFunction)
    {
        var result = new TaskCompletionSource<string?>();
        var own = server.Scripts.Running.Kill(isFunction);
        Gather(ScriptPeers, s_killScripts, isFunction, answers => result.SetResult(
            own is null || answers.Any(static answer => answer.Ok) ? null
            : answers.Select(static answer => answer.Error).Prepend(own)
                .FirstOrDefault(static error => error.StartsWith("BUSY", StringComparison.Ordinal), own)));
        return result.Task;
    }

    private void Gather<TRequest, TReply>(
        IEnumerable<int> nodes, Question<TRequest, TReply> question, TRequest request,
        Action<IEnumerable<Answer<TReply>>> done)
    {
        int[] asked = [.. nodes.Where(node => node == server.Cluster.SelfNode || server.Cluster.IsReachable(node))];
        if (asked.Length == 0)
        {
            done([]);
            return;
        }
        _access!.Host.Mailbox.Post(() =>
            _access.Questions.Gather(asked, question, request, answers => done(answers.Select(each => each.Answer))));
    }

    private sealed record FoundScript(byte[] Source, long FlushVersion);
}
