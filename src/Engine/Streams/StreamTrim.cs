using ShardStore.Resp;
using static ShardStore.Engine.CommandException;

namespace ShardStore.Engine;

/// <summary>The options MAXLEN, MINID and LIMIT of XADD and XTRIM, and their reference policy.</summary>
internal struct StreamTrim(bool acceptsPolicy)
{
    private const long DefaultLimit = 100 * StreamValue.BlockEntries;

    private long? _lengthMax;
    private StreamId? _idMin;
    private long? _limit;
    private ReferencePolicy? _policy;
    private bool _isApproximate;

    private readonly bool HasThreshold => _lengthMax is not null || _idMin is not null;

    /// <summary>If the argument is one of these options, moves on to its last value.</summary>
    public bool TryParse(ArgumentList arguments, ref int at)
    {
        if (acceptsPolicy && _policy is null && (_policy = EntryReferences.Parse(arguments[at])) is not null)
            return true;
        if (at + 1 == arguments.Count)
            return false;
        if (Token.Is(arguments[at], "LIMIT"u8))
        {
            _limit = Token.Integer(arguments[++at]);
            ThrowIf(_limit < 0, "ERR The LIMIT argument must be >= 0.");
            return true;
        }
        var isLength = Token.Is(arguments[at], "MAXLEN"u8);
        if (!isLength && !Token.Is(arguments[at], "MINID"u8))
            return false;
        ThrowIf(HasThreshold, "ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
        if (arguments[++at] is [(byte)'~' or (byte)'='] && at + 1 < arguments.Count)
            _isApproximate = arguments[at++][0] == '~';
        if (isLength)
            _lengthMax = Token.Integer(arguments[at]);
        else
            _idMin = StreamId.Parse(arguments[at]);
        ThrowIf(_lengthMax < 0, "ERR The MAXLEN argument must be >= 0.");
        return true;
    }

    public readonly void Check(bool needsThreshold)
    {
        ThrowIf(_limit > 0 && !HasThreshold,
            "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
        ThrowIf(needsThreshold && !HasThreshold, "ERR syntax error, XTRIM must be called with a trimming strategy");
        ThrowIf(_limit is not null && !_isApproximate,
            "ERR syntax error, LIMIT cannot be used without the special ~ option");
    }

    /// <summary>Returns the number of removed entries. Approximate trimming removes whole blocks, so that most calls of
    /// XADD do not have to rewrite the first page.</summary>
    public readonly long Apply(StreamValue stream)
    {
        var count = Math.Max(stream.Count - (_lengthMax ?? stream.Count), 0);
        if (_idMin is { } id)
            stream.Find(id, out count);
        if (_isApproximate && _limit != 0)
            count = Math.Min(count, _limit ?? DefaultLimit);
        var checksEach = _policy is ReferencePolicy.Delete or ReferencePolicy.Acknowledged;
        // Blocks are counted from the first entry that the stream ever had.
        if (_isApproximate && !checksEach && count < stream.Count)
            count -= Math.Clamp((stream.AddedCount - stream.Count + count) % StreamValue.BlockEntries, 0, count);
        if (count > 0 && _policy != ReferencePolicy.Acknowledged && stream.Positions.Exist
            && Features.ResilientStreams.IsEnabledAt(stream.Collection.Keys.Level))
            StreamRetention.CountReads(stream);
        if (checksEach)
            return count == 0 ? 0 : RemoveEach(stream, _policy!.Value, count);
        stream.Entries.RemoveRange(0, count);
        return count;
    }

    /// <summary>Entries that a group still needs are skipped, so later ones may be removed in their place.</summary>
    private readonly long RemoveEach(StreamValue stream, ReferencePolicy policy, long countMax)
    {
        var (removed, end) = (0L, policy == ReferencePolicy.Acknowledged ? stream.CountDelivered() : stream.Count);
        for (long seen = 0; seen < end && removed < countMax && !(stream.IdAt(seen - removed) >= _idMin); seen++)
        {
            if (stream.TryDetach(stream.IdAt(seen - removed), policy))
                stream.Entries.RemoveRange(seen - removed++, 1);
        }
        return removed;
    }
}
