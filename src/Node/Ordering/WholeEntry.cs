using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;

namespace ShardStore.Node.Ordering;

/// <summary>Entries from a stream, each in one piece of memory: else DotNext copies an entry part by part, and fails
/// where a part would cross from one file of its log to the next.</summary>
/// <param name="entries">As they arrive.</param>
/// <param name="token">Ends the wait for the rest of an entry, during which this node can neither vote nor stop.
/// </param>
internal sealed class WholeEntries<TEntry>(ILogEntryProducer<TEntry> entries, CancellationToken token)
    : ILogEntryProducer<WholeEntry>
    where TEntry : IRaftLogEntry
{
    public WholeEntry Current { get; private set; }

    public long RemainingCount => entries.RemainingCount;

    public async ValueTask<bool> MoveNextAsync()
    {
        if (!await entries.MoveNextAsync().ConfigureAwait(false))
            return false;
        var entry = entries.Current;
        var content = await entry.ToByteArrayAsync(token: token).ConfigureAwait(false);
        Current = new WholeEntry(content, entry.Term, entry.CommandId, entry.IsConfiguration);
        return true;
    }

    /// <summary>The stream belongs to whoever began to read it.</summary>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}

internal readonly record struct WholeEntry(
    ReadOnlyMemory<byte> Content, long Term, int? CommandId, bool IsConfiguration) : IRaftLogEntry
{
    public bool IsReusable => true;

    public long? Length => Content.Length;

    public bool TryGetMemory(out ReadOnlyMemory<byte> memory)
    {
        memory = Content;
        return true;
    }

    public ValueTask WriteToAsync<TWriter>(TWriter writer, CancellationToken token)
        where TWriter : IAsyncBinaryWriter =>
        writer.Invoke(Content, token);
}
