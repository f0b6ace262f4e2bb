using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Server.Commands;

/// <summary>Commands about all keys: they cover the shards this node leads, one internal request each.</summary>
internal static class NodeWideCommands
{
    /// <summary>How long a client may take to ask all nodes. SCAN may show a key twice, and a second flush does no
    /// harm.</summary>
    public static readonly TimeSpan SweepTime = TimeSpan.FromSeconds(60);

    /// <summary>For KEYS, which is over soon, and should not show keys twice for long.</summary>
    private static readonly TimeSpan ShortSweepTime = TimeSpan.FromSeconds(2);

    /// <summary>These commands run alone on their connection, because a shard that is split or merged meanwhile makes
    /// them ask its successors later.</summary>
    public static bool IsNamed(ReadOnlySpan<byte> name) => name.Length switch
    {
        4 => Ascii.EqualsIgnoreCase(name, "scan"u8) || Ascii.EqualsIgnoreCase(name, "keys"u8),
        6 => Ascii.EqualsIgnoreCase(name, "dbsize"u8),
        7 => Ascii.EqualsIgnoreCase(name, "flushdb"u8),
        8 => Ascii.EqualsIgnoreCase(name, "flushall"u8),
        9 => Ascii.EqualsIgnoreCase(name, "randomkey"u8),
        _ => false,
    };

    public static void Run(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        switch (request.Spec.Name)
        {
            case "flushall" or "flushdb" when !IsFlushMode(arguments.List):
                request.Fail(RespErrorText.Syntax);
                break;
            case "flushall" or "flushdb":
                Gather.FromOwnShards(session, request, arguments, static (_, reply) => reply.WriteOk(), SweepTime);
                break;
            case "dbsize":
                Gather.FromOwnShards(session, request, arguments, static (gather, reply) => Sum(gather, reply));
                break;
            case "keys":
                Gather.FromOwnShards(
                    session, request, arguments, static (gather, reply) => Concatenate(gather, reply), ShortSweepTime);
                break;
            default:
                Gather.FromOwnShards(session, request, arguments, static (gather, reply) => PickOne(gather, reply));
                break;
        }
        session.Hold();
    }

    public static bool IsFlushMode(ArgumentList arguments) =>
        arguments.Count == 1 || (arguments.Count == 2
            && (Token.Is(arguments[1], "SYNC"u8) || Token.Is(arguments[1], "ASYNC"u8)));

    private static void Sum(Gather gather, RespWriter reply)
    {
        long sum = 0;
        foreach (var child in gather.Children)
        {
            var at = 0;
            sum += Gather.ReadNumber(child.Reply.Written, ref at);
        }
        reply.WriteInteger(sum);
    }

    private static void Concatenate(Gather gather, RespWriter reply)
    {
        long count = 0;
        foreach (var child in gather.Children)
        {
            var at = 0;
            count += Gather.ReadNumber(child.Reply.Written, ref at);
        }
        reply.WriteArrayHeader(checked((int)count));
        foreach (var child in gather.Children)
        {
            var at = 0;
            Gather.ReadNumber(child.Reply.Written, ref at);
            reply.WriteRaw(child.Reply.Written[at..]);
        }
    }

    private static void PickOne(Gather gather, RespWriter reply)
    {
        gather.Children.RemoveAll(child => child.Reply.Written.StartsWith("$-1"u8));
        if (gather.Children.Count == 0)
            reply.WriteNull();
        else
            reply.WriteRaw(gather.Children[Random.Shared.Next(gather.Children.Count)].Reply.Written);
    }
}
