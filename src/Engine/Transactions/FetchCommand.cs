using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Returns the records that a transaction needs from a shard, including expired ones.
/// <code>details: (database needs-value + 2 * is-watched + 4 * needs-part [start end]) for each key,
///          [page-key radius], [database [argument]], (database is-count pattern)*
/// reply: 1 time log-time epoch,
///        ([watch] 0 deletions | [watch] sequence expiry has-value value [whole-length]) for each key,
///        (1 page-key page)* 0, ((sequence expiry key)* 0 digest)*</code></summary>
internal static class FetchCommand
{
    public const int IsWatchedFlag = 2;
    public const int NeedsPartFlag = 4;

    /// <summary>A shorter string is returned even if only its existence is needed so far.</summary>
    private const int UnaskedBytesMax = 256;

    private const int RehearsalBytesMax = 32 << 20;

    public static void Run(ShardContext context, ArgumentList step)
    {
        var (keys, reply) = (context.Keys, context.Reply);
        var details = new FieldReader(step[2]);
        reply.Flag(true);
        reply.Number(keys.NowMs);
        reply.Number(keys.AgreedMs);
        reply.Number(context.Intents!.Epoch);
        for (var i = TransactionStep.FirstKey; i < step.Count; i++)
        {
            keys.Database = (int)details.Number();
            EntryPrefetch.Run(keys, step.Slice(TransactionStep.FirstKey), i - TransactionStep.FirstKey);
            var wants = details.Number();
            if ((wants & IsWatchedFlag) != 0)
                FetchedWatch.Write(keys, step[i], reply);
            var (needsValue, needsPart, record) = ((wants & 1) != 0, (wants & NeedsPartFlag) != 0, keys.Record);
            var part = needsPart ? new ValueRange((int)details.Number(), (int)details.Number()) : ValueRange.None;
            var exists = TryRead(keys, keys.Space, step[i], needsValue ? ValueRange.All : part);
            reply.Number(exists ? (long)record.Sequence : 0);
            reply.Number(exists ? record.ExpireAtMs : context.DeletionsOf(step[i]));
            if (!exists)
                continue;
            needsValue |= record.Type != KeyType.String || record.WholeLength <= UnaskedBytesMax;
            reply.Flag(needsValue);
            WriteValue(context, keys.ReadRange(step[i], needsValue ? ValueRange.All : part));
            if (needsPart)
                reply.Number(record.WholeLength);
        }
        WritePages(context, ref details);
        while (details.HasMore)
        {
            var digest = KeyListing.Run(context, ref details, reply);
            reply.Number(0);
            reply.Number(digest);
        }
    }

    public static bool TryRead(Keyspace keys, KeySpace space, ReadOnlySpan<byte> key, ValueRange wanted)
    {
        var exists = keys.Record.TryRead(keys.Buffer, space, key, wanted);
        keys.Budget.Charge((4 * WorkBudget.Element) + (exists ? keys.Record.Length : 0));
        return exists;
    }

    private static void WriteValue(ShardContext context, ReadOnlySpan<byte> value)
    {
        if (value.Length > context.Reply.BytesMax)
        {
            context.Refuse(TransactionRun.Exceeded($"read at most {context.Reply.BytesMax >> 20} MiB with the memory "
                + $"of the smallest node, but the value has {TransactionRun.MebibytesOf(value.Length)} MiB"));
        }
        context.Reply.Number(value.Length);
        context.Reply.WriteRaw(value);
        context.CheckReply();
    }

    private static void WritePages(ShardContext context, ref FieldReader details)
    {
        Span<byte> room = stackalloc byte[CollectionId.KeyBytes];
        for (var left = details.Number(); left > 0; left--)
        {
            var key = details.Bytes();
            var (id, middle, radius) = (CollectionId.OfKey(key), CollectionId.PageOf(key), details.Number());
            for (var page = Math.Max(1, middle - radius); page <= middle + radius; page++)
                WritePage(context, id.KeyOf(page, room));
        }
        if (details.Number() is > 0 and var commands)
        {
            foreach (var key in Rehearse(context, commands, ref details))
                WritePage(context, key);
        }
        context.Reply.Flag(false);
    }

    private static void WritePage(ShardContext context, ReadOnlySpan<byte> key)
    {
        if (!TryRead(context.Keys, KeySpace.Page, key, ValueRange.All))
            return;
        context.Reply.Flag(true);
        context.Reply.Bytes(key);
        WriteValue(context, context.Keys.Record.Value);
    }

    /// <summary>Finds the pages that commands need by running them on a buffer that is then discarded. Otherwise, each
    /// level of each tree would take a round trip.</summary>
    private static HashSet<byte[]> Rehearse(ShardContext context, long commands, ref FieldReader details)
    {
        if (context.Keys.Budget.IsLimited && !context.Keys.Store.IsInMemory)
            WorkBudget.Exceed();
        var (pages, arguments) = (new PageRecorder(context.Keys.Buffer), new RespArguments());
        var keys = new Keyspace(pages) { NowMs = context.NowMs, Version = TransactionRun.FirstVersion };
        var rehearsal = new ShardContext(keys, seed: 0, RehearsalBytesMax) { Reply = { Budget = ReplyBudget.None } };
        rehearsal.MemoryBytesMax = RehearsalBytesMax;
        keys.Budget.Reset(context.Keys.Budget.IsLimited);
        keys.Buffer.Begin();
        for (; commands > 0; commands--)
        {
            keys.Database = (int)details.Number();
            arguments.Clear();
            for (var left = details.Number(); left > 0; left--)
                arguments.Add(details.Bytes());
            if (!pages.IsFull)
                CommandExecutor.Execute(ShardCommands.Table.Resolve(arguments.List)!, rehearsal, arguments.List);
        }
        keys.Buffer.Discard();
        return pages.Keys;
    }

    private sealed class PageRecorder(IRecordReader records) : IRecordReader
    {
        private long _bytes;

        public HashSet<byte[]> Keys { get; } = new(new KeyComparer());

        public bool IsFull => _bytes > RehearsalBytesMax;

        public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into)
        {
            CommandException.ThrowIf(IsFull, "ERR the remaining pages are fetched later");
            var exists = records.TryRead(space, key, into);
            if (exists && space == KeySpace.Page && Keys.Add(key.ToArray()))
                _bytes += into.WholeLength;
            return exists;
        }
    }
}
