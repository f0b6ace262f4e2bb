namespace ShardStore.Simulation.Clients;

/// <summary>The ways in which a pipeline announces its data, and in which other clients notice that. Commands are
/// separated by semicolons. @ stands for the hash tag of the signal, % for that of the data, and # for the round's
/// token, which a reader finds in a key's name or in a value.</summary>
internal static class SignalKinds
{
    /// <summary>Each reader with the signal that it can see.</summary>
    public static IReadOnlyList<(string Name, string Signal, string Read)> Readers { get; } =
    [
        ("GET", SetFlag, "GET @flag"),
        ("a write", SetFlag, "SET @flag none NX GET"),
        ("EXEC", SetFlag, "MULTI;GET @flag;EXEC"),
        ("an undeclared key", SetFlag, "EVAL return(redis.call('get',ARGV[1])) 1 @other @flag"),
        ("a script's message", SetFlag, "EVAL redis.call('publish','@',redis.call('get',KEYS[1])or'') 1 @flag"),
        ("MGET", SetFlag, "MGET @flag %latest"),
        (PipelinedReads, SetFlag, "GET @flag;GET %latest"),
        ("EXEC across shards", SetFlag, "MULTI;GET @flag;GET %latest;EXEC"),
        ("a script across shards", SetFlag, "EVAL return(redis.call('mget',KEYS[1],ARGV[1])) 1 @flag %latest"),
        ("SORT", SetFlag, "SADD @names flag;SORT @names BY nosort GET @*"),
        ("KEYS", CreateKey, "KEYS @*"),
        ("SCAN", CreateKey, "SCAN 0 MATCH @* COUNT 1000"),
        ("KEYS in a transaction", CreateKey, "MULTI;KEYS @*;EXEC"),
        ("BLPOP", "RPUSH @jobs #", "BLPOP @jobs 0.05"),
        ("BLPOP after a script", AnyCommand + " RPUSH @jobs #", "BLPOP @jobs 0.05"),
        ("PUBLISH", "PUBLISH @ #", ""),
        ("PUBLISH in a transaction", "MULTI;PUBLISH @ #;EXEC", ""),
        ("PUBLISH in a script", AnyCommand + " PUBLISH @ #", ""),
        (Notification, CreateKey, ""),
    ];

    /// <summary>A script whose text and earlier runs do not show what it will do.</summary>
    public const string AnyCommand = "EVAL return(redis.call(unpack(ARGV)))--@ 1 @other";

    public const string Notification = "a notification";

    /// <summary>Only the strict order covers them.</summary>
    public const string PipelinedReads = "a pipeline of reads";

    private const string SetFlag = "SET @flag #";
    private const string CreateKey = "PSETEX @key# 2000 1";
}
