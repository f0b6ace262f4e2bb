using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Loading;

/// <summary>Writes and checks a batch with one request, or with one for each key where the bulk commands cannot be
/// used. The results have an element for each item.</summary>
internal sealed class BatchCommands(RestoreTarget target, CancellationToken stop)
{
    /// <summary>Returns which keys existed and were kept.</summary>
    public Task<bool[]> WriteAsync(IReadOnlyList<BulkItem> items, bool replaces) => target.LoadsInBulk
        ? SendAsync([BulkCommands.LoadName, replaces ? "REPLACE" : "KEEP"], items, RawCommandKind.Write)
        : Task.WhenAll(items.Select(item => WriteOneAsync(item, replaces)));

    public Task<bool[]> FindMissingAsync(IReadOnlyList<BulkItem> items) =>
        FindDifferentAsync([.. items.Select(item => item.WithoutValue)]);

    /// <summary>Returns which keys are missing, or have another value or expiry time than their records.</summary>
    public Task<bool[]> FindDifferentAsync(IReadOnlyList<BulkItem> items) => target.LoadsInBulk
        ? SendAsync([BulkCommands.CompareName], items, RawCommandKind.Read)
        : Task.WhenAll(items.Select(DiffersAsync));

    private static KvBytes[] CommandFor(BulkItem item, bool replaces)
    {
        var record = BulkRecord.Parse(item.Record.Span);
        if (record.Form == BulkForm.None)
            return ["DEL", item.Key];
        if (record.Form == BulkForm.String)
        {
            KvBytes[] set = ["SET", item.Key, item.Record.Memory[^record.Body.Length..]];
            set = record.ExpireAtMs == 0 ? set : [.. set, "PXAT", $"{record.ExpireAtMs}"];
            return replaces ? set : [.. set, "NX"];
        }
        var payload = new RdbWriter(record.Body.Length + (2 * DumpFormat.TailBytes));
        payload.WriteRaw(record.Body);
        KvBytes[] restore = ["RESTORE", item.Key, $"{record.ExpireAtMs}",
            DumpFormat.Finish(payload, DumpFormat.Redis74).ToArray(), "ABSTTL"];
        return replaces ? [.. restore, "REPLACE"] : restore;
    }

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

    private async Task<bool> WriteOneAsync(BulkItem item, bool replaces)
    {
        try
        {
            return (await target.ExecuteAsync(CommandFor(item, replaces), keyAt: 1, RawCommandKind.Write, stop)).IsNull;
        }
        catch (ClientException existing) when (!replaces && existing.ErrorCode == "BUSYKEY")
        {
            return true;
        }
    }

    /// <summary>The record must be a string, or have no value.</summary>
    private async Task<bool> DiffersAsync(BulkItem item)
    {
        if (BulkRecord.Parse(item.Record.Span).Form == BulkForm.None)
            return !await target.ExistsAsync(item.Key, stop);
        var value = await target.ExecuteAsync(["GET", item.Key], keyAt: 1, RawCommandKind.Read, stop);
        var expiry = await target.ExecuteAsync(["PEXPIRETIME", item.Key], keyAt: 1, RawCommandKind.Read, stop);
        var record = BulkRecord.Parse(item.Record.Span);
        return value.IsNull || !value.Bytes.Span.SequenceEqual(record.Body)
            || expiry.Integer != (record.ExpireAtMs == 0 ? -1 : record.ExpireAtMs);
    }
}
