using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Returns a <see cref="KeyVersion"/> for each key, and later decides whether it still holds. A missing key
/// gets the version of its shard. If it is created afterward, either its record or the <see cref="DeletionHistory"/>
/// has a higher one. The shards keep nothing for a watch, so it survives whatever happens to them.</summary>
public static class WatchCommand
{
    public const string Name = "shardstore.watch";

    /// <summary>The command for the levels before <see cref="Features.MissingKeyWatches"/>, which returns 0 for a
    /// missing key. Only old log entries contain it.</summary>
    public const string OlderName = "shardstore.versions";

    internal static void Run(ReadContext context, ArgumentList arguments)
    {
        var keys = context.Keys;
        var shardVersion = keys.Deletions?.Version;
        context.Reply.WriteArrayHeader(arguments.Count - 1);
        for (var i = 1; i < arguments.Count; i++)
        {
            var version = keys.VersionOf(arguments[i]);
            if (version == 0)
                version = KeyVersion.Missing(shardVersion ?? FetchedVersion((Keyspace)keys, arguments[i]));
            context.Reply.WriteInteger((long)version);
        }
    }

    /// <summary>Must be called before the command has written anything.</summary>
    internal static bool Holds(Keyspace keys, ReadOnlySpan<byte> key, KeyVersion seen)
    {
        using var selection = keys.Select(seen.Database);
        if (seen.MissingSince is not { } since)
            return keys.VersionOf(key) == seen.Version;
        if (keys.Buffer.TryReadHead(keys.Space, key, keys.Record))
            return keys.IsExpired(keys.Record.ExpireAtMs) && RecordTag.VersionOf(keys.Record.Sequence) <= since;
        if (keys.Transaction is not { Records: var fetched })
            return keys.Deletions!.VersionOf(seen.Database, key) <= since;
        // What the earlier requests of the batch have deleted is not in any history yet.
        return !keys.Buffer.HasSimulated && !keys.Buffer.Hides(keys.Space, key)
            && fetched.WatchOf(seen.Database, key).TryRelyOn(since);
    }

    /// <summary>Whether a request is a transaction whose outcome depends on the history of deletions.</summary>
    internal static bool NeedsHistory(Invocation request)
    {
        var watched = request.Spec.Name == ExecCommand.Name ? ExecCommand.Watched(request.Arguments.List) : default;
        for (var i = 1; i < watched.Count; i += 2)
        {
            if (KeyVersion.Of(Token.Integer(watched[i])).MissingSince is not null)
                return true;
        }
        return false;
    }

    private static ulong FetchedVersion(Keyspace keys, ReadOnlySpan<byte> key) =>
        keys.Transaction!.Records.WatchOf(keys.Database, key).ShardVersion;
}
