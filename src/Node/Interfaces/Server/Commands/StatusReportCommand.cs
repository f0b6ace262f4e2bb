using ShardStore.Node.Interfaces.Server.FanOuts;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>INFO [section …]. The keyspace section needs the shards' counts; the others are known here.</summary>
internal static class StatusReportCommand
{
    private static readonly string[] Everything = ["all", "everything"];

    public static void Run(ConnectionSession session, ClientRequest request) =>
        Gather(session, request, report => request.Reply.WriteVerbatim(report()));

    /// <summary>The keys are counted now, because counting them in the transaction would lock all shards.</summary>
    public static void Queue(ConnectionSession session, ClientRequest request, QueuedCommand queued)
    {
        session.Hold();
        queued.WriteReply = static reply => reply.WriteError("ERR INFO failed to count the keys");
        Gather(session, request, report =>
        {
            queued.WriteReply = reply => reply.WriteVerbatim(report());
            request.Reply.WriteSimple("QUEUED");
        });
    }

    private static void Gather(ConnectionSession session, ClientRequest request, Action<Func<string>> answer)
    {
        var wanted = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        for (var i = 1; i < request.Arguments.Count; i++)
            wanted.Add(RespErrorText.Show(request.Arguments[i]));
        if (wanted.Count == 0)
            wanted.Add("default");
        var isDefault = wanted.Contains("default");
        var isAll = wanted.Overlaps(Everything);
        bool IsWanted(string name, bool inDefault) => isAll || wanted.Contains(name) || (isDefault && inDefault);
        if (!IsWanted("keyspace", true))
        {
            answer(() => StatusReport.Build(session, IsWanted, null));
            request.Complete();
            return;
        }
        var command = new RespArguments();
        command.Add("shardstore.keycount"u8);
        // Clients send INFO when they connect, and monitoring needs it most while a shard is unavailable.
        new ShardFanOut(session, request, command, Merge) { OmitsUnavailable = true }
            .Start(ShardFanOut.OwnShards(session));

        void Merge(ShardFanOut shards, RespWriter reply)
        {
            var counts = CountKeys(shards);
            answer(() => StatusReport.Build(session, IsWanted, counts));
        }
    }

    private static KeyCounts[] CountKeys(ShardFanOut shards)
    {
        var databases = new KeyCounts[Databases.CountMax];
        foreach (var part in shards.Parts)
        {
            var at = 0;
            var reply = part.Reply.Written;
            foreach (ref var counts in databases.AsSpan(0, (int)FanOut.ReadNumber(reply, ref at) / 2))
                counts = counts.Plus(FanOut.ReadNumber(reply, ref at), FanOut.ReadNumber(reply, ref at));
        }
        return databases;
    }
}
