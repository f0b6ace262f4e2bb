using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Loading;

/// <summary>Writes and checks a batch with one request. The results have an element for each item.</summary>
internal sealed class BatchCommands(RestoreTarget target, CancellationToken stop)
{
    /// <summary>Returns which keys existed and were kept.</summary>
    public Task<bool[]> WriteAsync(IReadOnlyList<BulkItem> items, bool replaces) =>
        SendAsync([BulkCommands.LoadName, replaces ? "REPLACE" : "KEEP"], items, RawCommandKind.Write);

    public Task<bool[]> FindMissingAsync(IReadOnlyList<BulkItem> items) =>
        FindDifferentAsync([.. items.Select(item => item.WithoutValue)]);

    /// <summary>Returns which keys are missing, or have another value or expiry time than their records.</summary>
    public Task<bool[]> FindDifferentAsync(IReadOnlyList<BulkItem> items) =>
        SendAsync([BulkCommands.CompareName], items, RawCommandKind.Read);

    private async Task<bool[]> SendAsync(KvBytes[] head, IReadOnlyList<BulkItem> items, RawCommandKind kind)
    {
        var isListed = new bool[items.Count];
        if (items.Count == 0)
            return isListed;
        var words = new KvBytes[head.Length + (2 * items.Count)];
        head.CopyTo(words, 0);
        for (var (i, at) = (0, head.Length); i < items.Count; i++)
            (words[at++], words[at++]) = (items[i].Key, items[i].Record);
        try
        {
            var reply = await target.ExecuteAsync(words, keyAt: head.Length, kind, stop);
            foreach (var position in reply.Items.Span)
                isListed[position.Integer] = true;
        }
        catch (ClientException split) when (split.ErrorCode == "CROSSSLOT" && items.Count > 1)
        {
            await target.ReadShardsAsync(stop);
            foreach (var places in Divide(items))
            {
                var part = await SendAsync(head, [.. places.Select(place => items[place])], kind);
                for (var i = 0; i < part.Length; i++)
                    isListed[places[i]] = part[i];
            }
        }
        return isListed;
    }

    /// <summary>If the node that was asked does not know of the split yet, the keys are halved.</summary>
    private int[][] Divide(IReadOnlyList<BulkItem> items)
    {
        var (shards, places) = (target.Shards, Enumerable.Range(0, items.Count));
        int[][] parts = [.. places.GroupBy(place => shards.ShardOf(items[place].Key.Span)).Select(Enumerable.ToArray)];
        return parts.Length > 1 ? parts
            : [.. places.OrderBy(place => HashSlot.Of(items[place].Key.Span)).Chunk((items.Count + 1) / 2)];
    }
}
