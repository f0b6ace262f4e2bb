using ShardStore.Resp;
using static ShardStore.Client.Requests.KeyCalls;
using static ShardStore.Client.Requests.TypedReplies;

namespace ShardStore.Client.Requests;

/// <summary>Reads a change stream in order. Its consumer group only stores the position, together with the sequence
/// number. XREADGROUP would advance both on delivery, so a consumer that then crashed could not notice a gap.</summary>
internal sealed class ChangeCursor(KeyCalls calls, KvBytes group)
{
    internal const int BatchEntries = 500;

    private const string Start = "0-0";

    private string? _id;

    /// <summary>Null if another client has positioned the group without saying how much it has read.</summary>
    private long? _sequence;

    /// <summary>Continues after a position that the caller has stored itself.</summary>
    internal void Seek(string id, long sequence) => (_id, _sequence) = (id, sequence);

    /// <summary>Returns nothing after the timeout. A call that fails has no effect, and may be repeated.</summary>
    internal async ValueTask<List<KeyChange>> ReadAsync(TimeSpan timeout, CancellationToken stop)
    {
        if (_id is null)
        {
            (_id, _sequence) = await OpenAsync(stop).ConfigureAwait(false);
            if (_id == Start && _sequence is null)
                return [Advance(KeyChange.ResyncOfAll(Start, 0))];
        }
        var entries = await new StreamKey(calls).WaitAndReadAsync(_id, timeout, BatchEntries, stop)
            .ConfigureAwait(false);
        if (entries.Length == 0)
            return await FindTrimmedAsync(stop).ConfigureAwait(false) is { } resync ? [Advance(resync)] : [];
        List<KeyChange> changes = [];
        foreach (var change in Array.ConvertAll(entries, KeyChange.Of))
        {
            if (change.Sequence - 1 != (_sequence ?? change.Sequence - 1))
                Add(changes, KeyChange.ResyncOfAll(_id, change.Sequence - 1));
            Add(changes, Advance(change));
        }
        return changes;
    }

    /// <summary>A position that is not stored only causes changes to be repeated.</summary>
    internal async ValueTask<bool> TrySaveAsync(KeyChange processed)
    {
        var result = await PositionAsync("SETID").ConfigureAwait(false);
        // The group is gone if the stream was flushed or deleted.
        if (result.Error?.ErrorCode == "NOGROUP")
            result = await PositionAsync("CREATE").ConfigureAwait(false);
        return result.Error?.ErrorCode == "NOPERM" ? throw result.Error : result.Outcome == KvOutcome.Done;

        ValueTask<KvResult<bool>> PositionAsync(string subcommand) => calls.WriteAsync(
            ["XGROUP", subcommand, calls.Key, group, processed.Id, "ENTRIESREAD", Text(processed.Sequence)],
            Acknowledged, CancellationToken.None);
    }

    /// <summary>Each shard announces a flush by itself, and one scan is enough for all of them.</summary>
    private static void Add(List<KeyChange> changes, KeyChange change)
    {
        if (change.Kind == ChangeKind.Resync && changes is [.., { Kind: ChangeKind.Resync, Slots: var before }])
        {
            change.Slots = (Math.Min(before.First, change.Slots.First), Math.Max(before.Last, change.Slots.Last));
            changes.RemoveAt(changes.Count - 1);
        }
        changes.Add(change);
    }

    private static Dictionary<string, RespReply> Report(RespReply reply) =>
        Pairs(reply, static (name, value) => (name.ToString(), value)).ToDictionary();

    private KeyChange Advance(KeyChange change)
    {
        (_id, _sequence) = (change.Id, change.Sequence);
        return change;
    }

    private async ValueTask<(string Id, long? Sequence)> OpenAsync(CancellationToken stop)
    {
        var created = await calls.WriteAsync(["XGROUP", "CREATE", calls.Key, group, Start], Acknowledged, stop)
            .ConfigureAwait(false);
        if (created.Error is { ErrorCode: "ERR" } missing)
        {
            throw new ClientException(ClientErrorKind.Refused, $"cannot read {calls.Key}; create it with "
                + $"'ctl changes create', and check the database and the partition: {missing.Message}", false, missing);
        }
        if (created.Error?.ErrorCode != "BUSYGROUP")
            created.EnsureDone();
        var groups = await calls.ReadAsync(["XINFO", "GROUPS", calls.Key], reply => Each(reply, Report), stop)
            .ConfigureAwait(false);
        return Array.Find(groups, each => each["name"].Bytes.Span.SequenceEqual(group.Span)) is { } own
            ? (own["last-delivered-id"].Text, NumberOrNull(own["entries-read"])) : (Start, null);
    }

    /// <summary>If all unread entries have been trimmed, no later one shows the gap.</summary>
    private async ValueTask<KeyChange?> FindTrimmedAsync(CancellationToken stop)
    {
        try
        {
            var stream = await calls.ReadAsync(["XINFO", "STREAM", calls.Key], Report, stop).ConfigureAwait(false);
            return stream["length"].Integer == 0 && stream["entries-added"].Integer is var added && added > _sequence
                ? KeyChange.ResyncOfAll(stream["last-generated-id"].Text, added) : null;
        }
        // A stream that was deleted comes back with a resync of its own.
        catch (ClientException missing) when (missing.ErrorCode == "ERR")
        {
            return null;
        }
    }
}
