using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Interfaces.Server.Tracking;

/// <summary>Tracks the keys that the scripts of a request read without declaring them. Only the client's node can
/// connect a key with the client, so a request that runs on another node returns there as a transaction. If it cannot,
/// a change of the key flushes the caches of that node's clients.</summary>
/// <param name="table">That of the node on which the scripts run.</param>
/// <param name="listener">The client, or the node that has forwarded the request.</param>
/// <param name="request">Its declared keys are tracked already.</param>
internal sealed class ScriptReads(TrackingTable table, IKeyListener listener, ClientRequest request)
{
    private HashSet<byte[]>? _declared;

    /// <inheritdoc cref="ScriptCall.TryTrack"/>
    public bool TryTrack(ReadOnlySpan<byte> key, bool mayPromote)
    {
        if (listener is ClientTracking)
            table.Track(key, listener);
        else if (IsDeclared(key))
            return true;
        else if (mayPromote)
            return false;
        else
            table.Track(key, new Flush(listener));
        return true;
    }

    private bool IsDeclared(ReadOnlySpan<byte> key)
    {
        if (_declared is null)
        {
            ShardCommands.VisitKeys(request.Spec, request.Arguments.List, _declared = new(new KeyComparer()),
                static (declared, _, key) => declared.Add(key.ToArray()));
        }
        return _declared.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(key);
    }

    private sealed record Flush(IKeyListener Node) : IKeyListener
    {
        public bool IsActive => Node.IsActive;

        public bool Wants(ChangeSource source, ReadOnlySpan<byte> key) => false;

        public bool KeepsTracking(ChangeSource source, long writer) => false;

        public void Invalidate(ReadOnlySpan<byte> key, ChangeSource source, long writer) => Node.InvalidateAll();

        public void InvalidateAll() => Node.InvalidateAll();
    }
}
