using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>PUBSUB covers this node on the cluster port, and all nodes on the standalone port.</summary>
internal static class PubSubStateCommands
{
    private const CommandFlags Flags = CommandFlags.PubSub | CommandFlags.Loading | CommandFlags.Stale;

    public static CommandSpec[] All =>
    [
        new("pubsub", -2, Flags, "Inspect the subscriptions on this node")
        {
            Subcommands =
            [
                Row("pubsub|channels", -2, Flags, static (session, request) =>
                    Names(session, request, ChannelKind.Plain)),
                Row("pubsub|numpat", 2, Flags, static (session, request) =>
                {
                    var elsewhere = session.RemoteSubscribers?.Names(kind: null) ?? [];
                    request.Reply.WriteInteger(session.Server.Channels.Patterns.Union(elsewhere).Count());
                    request.Complete();
                }),
                Row("pubsub|numsub", -2, Flags, static (session, request) =>
                    Counts(session, request, ChannelKind.Plain)),
                Row("pubsub|shardchannels", -2, Flags, static (session, request) =>
                    Names(session, request, ChannelKind.Sharded)),
                Row("pubsub|shardnumsub", -2, Flags, static (session, request) =>
                    Counts(session, request, ChannelKind.Sharded)),
                CommandSpec.Help("pubsub"),
            ],
        },
    ];

    private static void Names(ConnectionSession session, ClientRequest request, ChannelKind kind)
    {
        if (request.Arguments.Count > 3)
        {
            request.Fail(RespErrorText.WrongArity(request.Spec.Name));
            return;
        }
        var pattern = request.Arguments.Count == 3 ? request.Arguments[2].ToArray() : [.. "*"u8];
        var names = session.Server.Channels.Names(kind).Union(session.RemoteSubscribers?.Names(kind) ?? [])
            .Select(Encoding.Latin1.GetBytes).Where(name => Glob.IsMatch(pattern, name) && MaySee(session, name))
            .ToArray();
        request.Reply.WriteArrayHeader(names.Length);
        foreach (var name in names)
            request.Reply.WriteBulk(name);
        request.Complete();
    }

    private static void Counts(ConnectionSession session, ClientRequest request, ChannelKind kind)
    {
        var arguments = request.Arguments;
        request.Reply.WriteArrayHeader((arguments.Count - 2) * 2);
        for (var i = 2; i < arguments.Count; i++)
        {
            var name = Encoding.Latin1.GetString(arguments[i]);
            request.Reply.WriteBulk(arguments[i]);
            request.Reply.WriteInteger(!MaySee(session, arguments[i]) ? 0
                : session.Server.Channels.CountOf(kind, name) + (session.RemoteSubscribers?.CountOf(kind, name) ?? 0));
        }
        request.Complete();
    }

    /// <summary>Redis shows every channel to every user, which would reveal one application's names to another.
    /// </summary>
    private static bool MaySee(ConnectionSession session, ReadOnlySpan<byte> channel) =>
        session.Account?.Rights is not { HasDatabaseRules: true } rights || rights.MayListen(channel, isPattern: false);
}
