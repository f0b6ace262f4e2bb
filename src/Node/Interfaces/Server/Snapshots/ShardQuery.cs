using System.Buffers;
using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Snapshots;

/// <summary>An internal read of a whole shard that belongs to no connection. Any thread.</summary>
internal sealed class ShardQuery : IRequestOwner
{
    /// <summary>Is reached only if the node stops, because forwarding gives up sooner.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(3);

    private readonly TaskCompletionSource<byte[]> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ShardQuery(ReplyBudget budget) => ReplyBudget = budget;

    public bool IsGone => false;

    public ReplyBudget? ReplyBudget { get; }

    /// <summary>Returns the replies that the command has written.</summary>
    /// <exception cref="IOException">The shard has replied with an error, or not at all.</exception>
    public static async Task<List<RespReply>> SendAsync(
        ServerState server, int shard, int database, RespArguments command)
    {
        var query = new ShardQuery(server.Options.Limits.Replies);
        var request = new ClientRequest(query);
        request.Prepare(protocol: 2);
        request.Arguments.AddAll(command.List);
        (request.Spec, request.Level) = (ShardCommands.Table.Resolve(command.List)!, server.Cluster.Map.Level);
        (request.ShardId, request.Database, request.Options.IsNoTouch) = (shard, database, true);
        request.SubmittedMicros = request.Connection.ReceivedMicros = server.NowMicros;
        if (server.Options.Gateway is { } gateway)
            gateway.ConnectFor(shard).Post(request);
        else
            server.Router.Submit(request);
        await ((Task)query._reply.Task.WaitAsync(s_timeout)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var replies = query._reply.Task.IsCompleted ? Parse(await query._reply.Task.ConfigureAwait(false)) : [];
        return replies is [{ IsError: false }, ..] ? replies : throw new IOException(
            $"shard {shard} failed: {(replies is [var error, ..] ? error.Text.Replace("ERR ", "") : "no reply")}");
    }

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        request.WriteOutcome(isStandalone: true);
        var written = request.Reply.Written.ToArray();
        request.Reply.Clear();
        _reply.SetResult(written);
    }

    private static List<RespReply> Parse(byte[] written)
    {
        var (bytes, replies) = (new ReadOnlySequence<byte>(written), new List<RespReply>());
        while (new RespReplyReader().TryRead(ref bytes, out var reply))
            replies.Add(reply);
        return replies;
    }
}
