using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;

namespace ShardStore.Node.Control.Consensus;

/// <summary>An entry in one piece of memory. DotNext copies an entry from a stream part by part, and fails where a part
/// would cross from one file of its log to the next.</summary>
internal readonly record struct WholeEntry(
    ReadOnlyMemory<byte> Content, long Term, int? CommandId, bool IsConfiguration) : IRaftLogEntry
{
    public bool IsSnapshot { get; init; }

    public bool IsReusable => true;

    public long? Length => Content.Length;

    /// <param name="entries">The entries of a request, as they arrive.</param>
    /// <param name="token">Ends the wait for the rest of an entry, during which this node can neither vote nor stop.
    /// </param>
    public static async ValueTask<WholeEntry[]> ReadAllAsync<TEntry>(
        ILogEntryProducer<TEntry> entries, CancellationToken token)
        where TEntry : IRaftLogEntry
    {
        var whole = new List<WholeEntry>();
        while (await entries.MoveNextAsync().ConfigureAwait(false))
            whole.Add(await OfAsync(entries.Current, token).ConfigureAwait(false));
        return [.. whole];
    }

    public static async ValueTask<WholeEntry> OfAsync<TEntry>(TEntry entry, CancellationToken token)
        where TEntry : IRaftLogEntry =>
        new(await entry.ToByteArrayAsync(token: token).ConfigureAwait(false), entry.Term, entry.CommandId,
            entry.IsConfiguration);

    public bool TryGetMemory(out ReadOnlyMemory<byte> memory)
    {
        memory = Content;
        return true;
    }

    public ValueTask WriteToAsync<TWriter>(TWriter writer, CancellationToken token)
        where TWriter : IAsyncBinaryWriter =>
        writer.Invoke(Content, token);
}
