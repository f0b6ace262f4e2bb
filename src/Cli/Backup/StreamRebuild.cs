using ShardStore.Client;
using ShardStore.Engine;

namespace ShardStore.Cli.Backup;

/// <summary>Generates the commands that build a large stream without the bulk commands. RESTORE creates an empty
/// stream with all groups, and the entries are added to it. If even the groups are too large for that, their pending
/// entries are claimed. XCLAIM ignores an entry that the stream no longer has, so a placeholder stands in for each of
/// those until then.</summary>
internal sealed class StreamRebuild(KvBytes key, StreamState state)
{
    private const int IdsPerDeletion = 512;

    /// <summary>The commands replace the key.</summary>
    public IEnumerable<KvBytes[]> Commands(IEnumerable<(StreamId Id, KvBytes[] Fields)> entries)
    {
        KvBytes[] first = state.FitsIntoDump ? RestoreGroups() : ["DEL", key];
        var rest = state.FitsIntoDump ? entries.Select(entry => Add(entry.Id, entry.Fields)) : AddAndClaim(entries);
        // A group's count is limited to the entries that were added, so it can be set only after that number.
        var counts = state.Groups.Where(_ => !state.FitsIntoDump).Select(KvBytes[] (group) =>
            ["XGROUP", "SETID", key, group.Name, Text(group.LastDeliveredId), "ENTRIESREAD", $"{group.ReadCount}"]);
        return CommandScripts.Together(key, rest.Append(SetCounters()).Concat(counts)).Prepend(first);
    }

    /// <summary>Replaces the key with a stream that has the groups, but no entries.</summary>
    public KvBytes[] RestoreGroups() => ["RESTORE", key, "0", DumpGroups(), "REPLACE"];

    /// <summary>Follows the entries.</summary>
    public KvBytes[] SetCounters() => ["XSETID", key, Text(state.LastId), "ENTRIESADDED", $"{state.AddedCount}",
        "MAXDELETEDID", Text(state.MaxDeletedId)];

    private static KvBytes Text(StreamId id) => $"{id.Ms}-{id.Sequence}";

    /// <summary>As in a DUMP, released entries go to a consumer with an empty name that was seen at time 0.</summary>
    private static void WriteGroup(RdbWriter payload, StreamGroup group)
    {
        payload.WriteString(group.Name.Span);
        payload.WriteLength(group.LastDeliveredId.Ms);
        payload.WriteLength(group.LastDeliveredId.Sequence);
        payload.WriteLength((ulong)group.ReadCount);
        payload.WriteLength((ulong)group.Pending.Count);
        var id = new byte[StreamId.Bytes];
        foreach (var entry in group.Pending)
        {
            payload.WriteRaw(entry.Id.Encode(id));
            payload.WriteInt64(entry.DeliveredMs);
            payload.WriteLength((ulong)entry.DeliveryCount);
        }
        var owned = group.Pending.ToLookup(entry => entry.Consumer ?? new KvBytes(ReadOnlyMemory<byte>.Empty));
        KvBytes[] names = [.. group.Consumers.Keys.Union(owned.Select(each => each.Key))];
        payload.WriteLength((ulong)names.Length);
        foreach (var name in names)
        {
            payload.WriteString(name.Span);
            payload.WriteInt64(group.Consumers.GetValueOrDefault(name));
            payload.WriteLength((ulong)owned[name].Count());
            foreach (var entry in owned[name])
                payload.WriteRaw(entry.Id.Encode(id));
        }
    }

    private byte[] DumpGroups()
    {
        var payload = new RdbWriter();
        payload.WriteByte((byte)RdbType.CountedStream);
        // The numbers of blocks and entries, both halves of three IDs, and the number of added entries are all 0.
        payload.WriteRaw(new byte[9]);
        payload.WriteLength((ulong)state.Groups.Count);
        state.Groups.ForEach(group => WriteGroup(payload, group));
        return DumpFormat.Finish(payload, DumpFormat.Redis70).ToArray();
    }

    private KvBytes[] Add(StreamId id, KvBytes[] fields) => ["XADD", key, Text(id), .. fields];

    private IEnumerable<KvBytes[]> AddAndClaim(IEnumerable<(StreamId Id, KvBytes[] Fields)> entries)
    {
        var pending = new Queue<StreamId>(
            state.Groups.SelectMany(group => group.Pending).Select(each => each.Id).Distinct().OrderBy(id => id.Value));
        List<StreamId> placeholders = [];
        StreamId? firstId = null;
        foreach (var (id, fields) in entries)
        {
            while (pending.TryPeek(out var next) && next <= id)
            {
                if (pending.Dequeue() != id)
                    yield return AddPlaceholder(next);
            }
            firstId ??= id;
            yield return Add(id, fields);
        }
        foreach (var command in pending.Select(AddPlaceholder).Concat(state.Groups.SelectMany(CreateGroup)))
            yield return command;
        // Unlike XDEL, XTRIM does not raise the highest deleted ID, which XSETID cannot set back to 0-0.
        yield return firstId is null
            ? ["XTRIM", key, "MAXLEN", "0"] : ["XTRIM", key, "MINID", Text(firstId.Value)];
        foreach (var ids in placeholders.Where(id => id > firstId).Chunk(IdsPerDeletion))
            yield return ["XDEL", key, .. ids.Select(Text)];

        KvBytes[] AddPlaceholder(StreamId id)
        {
            placeholders.Add(id);
            return Add(id, ["", ""]);
        }
    }

    private IEnumerable<KvBytes[]> CreateGroup(StreamGroup group)
    {
        yield return ["XGROUP", "CREATE", key, group.Name, Text(group.LastDeliveredId), "MKSTREAM"];
        foreach (var consumer in group.Consumers.Keys)
            yield return ["XGROUP", "CREATECONSUMER", key, group.Name, consumer];
        foreach (var (id, consumer, deliveredMs, count) in group.Pending)
        {
            yield return consumer is null
                ? ["XNACK", key, group.Name, "FAIL", "IDS", "1", Text(id), "RETRYCOUNT", $"{count}", "FORCE"]
                : ["XCLAIM", key, group.Name, consumer.Value, "0", Text(id), "TIME", $"{deliveredMs}", "RETRYCOUNT",
                    $"{count}", "FORCE", "JUSTID"];
        }
    }
}
