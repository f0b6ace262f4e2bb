using ShardStore.Resp;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;

namespace ShardStore.Simulation.Tests;

/// <summary>A connection without network delay for requests, on the loop of the shard of a <see cref="CalmCluster"/>.
/// The key b and the hash tag {b} belong to that shard.</summary>
internal sealed class ShardConnection(SimulatedNode node, Action<string>? onCompleted = null)
{
    private readonly ClientConnection _connection =
        new(node, isStandalone: false, node.Core!.Hosts.Of(CalmCluster.Shard).Options.Loop);

    public bool IsIdle => _connection.IsIdle;

    /// <inheritdoc cref="SimulatedSocket.ImmediateReplies"/>
    public int ImmediateReplies => _connection.Socket.ImmediateReplies;

    /// <summary>The returned array is filled as the replies arrive.</summary>
    public string[] Send(params string[] lines)
    {
        var replies = new string[lines.Length];
        foreach (var (at, line) in lines.Index())
        {
            _connection.Send(line.Split(' '), reply =>
            {
                replies[at] = TextOf(reply);
                onCompleted?.Invoke(line);
            });
        }
        _connection.Flush();
        return replies;
    }

    private static string TextOf(RespReply? reply) => reply?.Kind switch
    {
        null => "-the connection was closed",
        RespReplyKind.Error => $"-{reply}",
        RespReplyKind.Integer => $":{reply}",
        RespReplyKind.SimpleString => $"+{reply}",
        _ => $"{reply}",
    };
}
