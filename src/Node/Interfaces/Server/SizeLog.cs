using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>The large requests or the large replies that COMMANDLOG reports. An entry has a size in bytes in place of
/// its duration.</summary>
public sealed class SizeLog
{
    public SlowLog Log { get; } = new();

    /// <summary>A negative value turns the log off.</summary>
    public long BytesMin { get; set; } = 1 << 20;

    public int LengthMax { get; set; } = 128;

    internal void Offer(ClientRequest request, ConnectionSession session, long bytes)
    {
        if (bytes >= BytesMin && BytesMin >= 0)
            Log.Add(request, session, bytes, LengthMax);
    }
}
