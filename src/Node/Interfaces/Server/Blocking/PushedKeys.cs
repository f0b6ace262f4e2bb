using ShardStore.Engine;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Blocking;

/// <summary>The keys to which a connection has pushed while other clients were waiting for them, followed by the keys
/// to which those clients move the elements. Owned by the connection's loop.</summary>
internal sealed class PushedKeys
{
    private const int BytesMax = 128 << 10;
    private const int EntryBytes = 96;

    /// <summary>By then, the waiting clients have been served even if there was a failover.</summary>
    private const long LifetimeMicros = 15_000_000;

    private readonly List<byte[]> _ordered = [];
    private readonly HashSet<byte[]>.AlternateLookup<ReadOnlySpan<byte>> _keys =
        new HashSet<byte[]>(new KeyComparer()).GetAlternateLookup<ReadOnlySpan<byte>>();

    private bool _areAllFromScripts = true;
    private bool _precedeAll;
    private long _lastPushMicros;
    private int _bytes;
    private int _taken;

    public long MemoryBytes => _bytes;

    /// <summary>Looks at a write before it is submitted, while its waiting clients are still there.</summary>
    public static void Note(ConnectionSession session, ClientRequest write)
    {
        if (write.Spec.Group == "string" || session.Server.Live.PipelineOrder == PipelineOrder.Shard)
            return;
        var arguments = write.Arguments.List;
        if (ShardCommands.Table.Unwrap(write.Spec, ref arguments)
            is { Name: "lmove" or "blmove" or "rpoplpush" or "brpoplpush" } move)
            Note(session, move, arguments[2]);
        else
            ShardCommands.VisitKeys(write.Spec, write.Arguments.List, session, Note);
    }

    /// <summary>
    /// Called before EXEC. Another client may have pushed an element that is about to be moved to a watched key, and a
    /// single server would have moved it already.
    /// </summary>
    public static void NoteWatches(ConnectionSession session)
    {
        if (session.Server.Awaited.IsEmpty || session.Server.Live.PipelineOrder == PipelineOrder.Shard)
            return;
        foreach (var watched in session.Transaction.Watched)
        {
            foreach (var wait in session.Server.Awaited.MovesTo(watched.Key).Take(AwaitedKeys.DestinationsMax))
            {
                var pushed = session.Pushed ??= new PushedKeys();
                (pushed._lastPushMicros, pushed._precedeAll) = (session.LastUsedMicros, true);
                pushed.Add(wait.Key);
            }
        }
    }

    public bool IsOutdated(long nowMicros) => nowMicros - _lastPushMicros > LifetimeMicros;

    /// <summary>Whether the waiting clients must be served before a command, which has not been validated.</summary>
    public bool Precede(CommandSpec command, ArgumentList arguments)
    {
        if (_precedeAll || _taken > 0 || _bytes > BytesMax || command.Has(CommandFlags.AllShards))
            return true;
        if (command.IsScript)
            return !_areAllFromScripts;
        for (var i = 1; i < (command.HasSingleKey ? Math.Min(2, arguments.Count) : arguments.Count); i++)
        {
            if (arguments[i].Length <= ShardCommands.KeyBytesMax && _keys.Contains(arguments[i]))
                return !KeepsProducing(command, arguments);
        }
        return false;
    }

    /// <summary>Returns null after the last key.</summary>
    public byte[]? TakeNext() => _taken < _ordered.Count ? _ordered[_taken++] : null;

    /// <summary>If these waited, idle workers would limit a producer to one job for every three commits.</summary>
    private static bool KeepsProducing(CommandSpec command, ArgumentList arguments) =>
        command.Name is "lpush" or "rpush" or "xadd" or "zadd"
        || (command.Name == "expire" && arguments.Count > 2 && Token.TryInteger(arguments[2], out var ttl) && ttl > 0);

    private static void Note(ConnectionSession session, CommandSpec command, ReadOnlySpan<byte> key)
    {
        var mayPush = command.IsScript || command.Has(CommandFlags.DenyOutOfMemory)
            || command.Name is "rename" or "renamenx" or "move";
        if (!mayPush || session.Server.Awaited.Of(key) is not [var wait, ..])
            return;
        var pushed = session.Pushed ??= new PushedKeys();
        pushed._lastPushMicros = session.LastUsedMicros;
        pushed._areAllFromScripts &= command.IsScript;
        pushed.Add(wait.Key);
        pushed.AddDestinations(wait.Key, session.Server.Awaited);
    }

    private void AddDestinations(byte[] key, AwaitedKeys awaited)
    {
        foreach (var wait in awaited.Of(key))
        {
            if (_ordered.Count <= AwaitedKeys.DestinationsMax && Add(wait.Destination))
                AddDestinations(wait.Destination, awaited);
        }
    }

    private bool Add(byte[] key)
    {
        if (!_keys.Set.Add(key))
            return false;
        _ordered.Add(key);
        _bytes += EntryBytes + key.Length;
        return true;
    }
}
