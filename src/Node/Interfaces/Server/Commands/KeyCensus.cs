using ShardStore.Node.Interfaces.Server.FanOuts;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Counts the keys of each database for a report, in the shards that the connection's node answers for. The
/// databases that the user may not use appear empty.</summary>
internal static class KeyCensus
{
    /// <summary>Completes the request after <paramref name="answer"/>.</summary>
    public static void Take(ConnectionSession session, ClientRequest request, Action<DatabaseKeys[]> answer)
    {
        var (command, hidden) = (new RespArguments(), HiddenDatabases(session, request));
        command.Add("shardstore.keycount"u8);
        // Clients send INFO when they connect, and monitoring needs it most while a shard is unavailable.
        new ShardFanOut(session, request, command, (shards, _) => answer(Sum(shards, hidden)))
        {
            OmitsUnavailable = true,
        }.Start(ShardFanOut.OwnShards(session));
    }

    private static int[] HiddenDatabases(ConnectionSession session, ClientRequest request)
    {
        if (session.Account?.Rights is not { HasDatabaseRules: true } rights)
            return [];
        var spec = AllCommands.Table.Resolve(request.Arguments.List)!;
        return [.. Enumerable.Range(0, Databases.CountMax)
            .Where(database => !rights.MayCount(spec, request.Arguments.List, database))];
    }

    private static DatabaseKeys[] Sum(ShardFanOut shards, int[] hidden)
    {
        var databases = new DatabaseKeys[Databases.CountMax];
        foreach (var part in shards.Parts)
        {
            var at = 0;
            var reply = part.Reply.Written;
            var counts = new (long Keys, long Expiring)[FanOut.ReadNumber(reply, ref at) / 2];
            foreach (ref var count in counts.AsSpan())
                count = (FanOut.ReadNumber(reply, ref at), FanOut.ReadNumber(reply, ref at));
            foreach (var (database, (keys, expiring)) in counts.Index())
                databases[database].Add(keys, expiring, at < reply.Length ? FanOut.ReadNumber(reply, ref at) : 0);
        }
        foreach (var database in hidden)
            databases[database] = default;
        return databases;
    }
}

internal struct DatabaseKeys
{
    private double _ttlSumMs;
    private long _estimated;

    public long Keys { get; private set; }
    public long Expiring { get; private set; }

    /// <summary>As in Redis, 0 means that there is no estimate.</summary>
    public readonly long AverageTtlMs => (long)(_ttlSumMs / Math.Max(1, _estimated));

    public void Add(long keys, long expiring, long averageTtlMs)
    {
        (Keys, Expiring) = (Keys + keys, Expiring + expiring);
        _ttlSumMs += (double)averageTtlMs * expiring;
        _estimated += averageTtlMs > 0 ? expiring : 0;
    }
}
