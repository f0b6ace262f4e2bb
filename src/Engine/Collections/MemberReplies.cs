using System.Buffers.Binary;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>What hashes, sets and sorted sets have in common: listing, scanning and sampling their members.</summary>
internal readonly struct MemberReplies(ReadContext context, Collection collection)
{
    /// <summary>As in Redis, a scan returns a small collection at once, whatever its COUNT.</summary>
    private const int SmallBytesMax = 32 << 10;
    private const int SmallHashBytesMax = 128 << 10;

    private HashFields Fields => new(collection, context.Keys);
    private long LiveCount => collection.Type == KeyType.Hash ? Fields.Count : collection.Count;

    public static void Scan(ReadContext context, ArgumentList arguments, KeyType type)
    {
        var isCursor = Token.TryCursor(arguments[2], out var cursor)
            && (Features.NumberSyntax.IsEnabledAt(context.Level)
                || !arguments[2].ContainsAnyExceptInRange((byte)'0', (byte)'9'));
        CommandException.ThrowIf(!isCursor, RespErrorText.InvalidCursor);
        new MemberReplies(context, context.Open(arguments[1], type)).Scan(cursor, arguments);
    }

    /// <summary>HRANDFIELD, SRANDMEMBER and ZRANDMEMBER. Only a negative count allows repetitions.</summary>
    public static void Sample(ReadContext context, ArgumentList arguments, KeyType type, ReadOnlySpan<byte> withValues)
    {
        long? count = arguments.Count > 2 ? Token.Integer(arguments[2]) : null;
        var hasValues = arguments.Count > 3;
        CommandException.ThrowIf(
            arguments.Count > 4 || (hasValues && (withValues.IsEmpty || !Token.Is(arguments[3], withValues))));
        CommandException.ThrowIf(
            count < -int.MaxValue || (hasValues && count > long.MaxValue / 2), "ERR value is out of range");
        new MemberReplies(context, context.Open(arguments[1], type)).Sample(count, hasValues);
    }

    /// <summary>Writes all members or values or both, without a header.</summary>
    public void WriteAll(bool members, bool values) => WriteRange(new(0, collection.Count), "*"u8, members, values);

    private void Scan(ulong cursor, ArgumentList arguments)
    {
        var pattern = "*"u8;
        var (count, hasValues) = (10L, collection.Type != KeyType.Set);
        for (var i = 3; i < arguments.Count && collection.Exists; i++)
        {
            if (collection.Type == KeyType.Hash && Token.Is(arguments[i], "NOVALUES"u8))
                hasValues = false;
            else if (collection.Type == KeyType.SortedSet && Token.Is(arguments[i], "NOSCORES"u8))
                hasValues = context.HasNewerOptions ? false : throw new CommandException();
            else if (i + 1 < arguments.Count && Token.Is(arguments[i], "MATCH"u8))
                pattern = arguments[++i];
            else if (i + 1 < arguments.Count && Token.Is(arguments[i], "COUNT"u8))
                CommandException.ThrowIf((count = Token.Integer(arguments[++i])) < 1);
            else
                throw new CommandException();
        }
        var start = RankOf(cursor);
        var isSmall = collection.Type == KeyType.Hash && Features.OrderedHashes.IsEnabledAt(context.Level)
            ? collection.Count <= NaturalOrder.FieldsMax && collection.PageBytes <= SmallHashBytesMax
            : collection.Count <= NaturalOrder.MembersMax && collection.PageBytes <= SmallBytesMax;
        var end = start + (isSmall ? collection.Count : Math.Min(count, ScanOptions.CountMax));
        // Members with the same hash must be returned together.
        var next = end < collection.Count
            ? BinaryPrimitives.ReadUInt32BigEndian(collection.Elements[end - 1].Key) + 1UL : 0;
        end = next == 0 ? collection.Count : RankOf(next);
        context.Reply.WriteArrayHeader(2);
        context.Reply.WriteBulkInteger(end == collection.Count ? 0 : (long)next);
        var at = context.Reply.Length;
        var written = WriteRange(new(start, end - start), pattern, members: true, hasValues);
        context.Reply.InsertArrayHeader(at, hasValues ? 2 * written : written);
    }

    private long RankOf(ulong cursor)
    {
        Span<byte> hash = stackalloc byte[MemberKey.HashBytes];
        BinaryPrimitives.WriteUInt32BigEndian(hash, (uint)cursor);
        collection.Elements.Find(hash, out var rank);
        return cursor > uint.MaxValue ? collection.Count : rank;
    }

    private int WriteRange(RankRange range, ReadOnlySpan<byte> pattern, bool members, bool values)
    {
        var room = range.Count == collection.Count ? NaturalOrder.RoomFor(collection, context.Level) : 0;
        var order = new NaturalOrder(collection, stackalloc int[room]);
        var (matchesAll, written) = (pattern is [(byte)'*'], 0);
        for (long i = 0; i < range.Count; i++)
        {
            var rank = order[range[i]];
            if (IsExpired(rank) || !(matchesAll || Glob.IsMatch(pattern, collection.MemberAt(rank))))
                continue;
            if (members)
                context.WriteElement(collection.MemberAt(rank));
            if (values)
                WriteValue(rank, isScoreText: true);
            written++;
        }
        return written;
    }

    private void Sample(long? count, bool hasValues)
    {
        var (reply, live) = (context.Reply, LiveCount);
        var total = live == 0 ? 0 : count < 0 ? -count.Value : Math.Min(count ?? 1, live);
        var isNested = hasValues && reply.Protocol >= 3;
        if (count is not null)
            reply.WriteArrayHeader((int)(hasValues && !isNested ? 2 * total : total));
        else if (total == 0)
            reply.WriteNull();
        var ranks = new RandomRanks((ulong)context.Random.NextInt64(), collection.Count);
        for (long written = 0; written < total;)
        {
            var rank = count > 1 ? ranks.NextDistinct() : ranks.Next();
            if (IsExpired(rank))
                continue;
            if (isNested)
                reply.WriteArrayHeader(2);
            context.WriteElement(collection.MemberAt(rank));
            if (hasValues)
                WriteValue(rank, isScoreText: false);
            written++;
        }
    }

    private bool IsExpired(long rank) => collection.DueAtMs != 0 && context.Keys.IsExpired(Fields[rank].ExpireAtMs);

    private void WriteValue(long rank, bool isScoreText)
    {
        if (collection.Type == KeyType.Hash)
            context.WriteElement(Fields[rank].Value);
        else
            context.WriteScore(Score.Decode(collection.Elements[rank].Value), isScoreText);
    }
}
