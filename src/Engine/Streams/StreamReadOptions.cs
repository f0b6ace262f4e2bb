using ShardStore.Resp;
using static ShardStore.Engine.CommandException;

namespace ShardStore.Engine;

/// <summary>[GROUP group consumer] [COUNT count] [BLOCK ms] [CLAIM ms] [NOACK] STREAMS key ... id ...</summary>
internal readonly struct StreamReadOptions
{
    public StreamReadOptions(ArgumentList arguments, bool isGroup, int level = CommandLevel.Current)
    {
        var at = 1;
        for (; at + 1 >= arguments.Count || !Token.Is(arguments[at], "STREAMS"u8); at++)
        {
            ThrowIf(at == arguments.Count);
            var word = arguments[at];
            var values = arguments.Count - at - 1;
            if (values > 0 && Token.Is(word, "BLOCK"u8))
            {
                TimeoutMs = Token.Integer(arguments[++at], error: "ERR timeout is not an integer or out of range");
                ThrowIf(TimeoutMs < 0, BlockingPops.NegativeTimeout);
            }
            else if (values > 0 && Token.Is(word, "COUNT"u8))
            {
                Count = Token.Integer(arguments[++at]) is > 0 and var count ? count : long.MaxValue;
            }
            else if (values > 0 && Features.NewerCommands.IsEnabledAt(level) && Token.Is(word, "CLAIM"u8))
            {
                ThrowIf(!isGroup, "ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.");
                ClaimMs = Token.Integer(arguments[++at], error: "ERR min-idle-time is not an integer or out of range");
                ThrowIf(ClaimMs < 0, "ERR min-idle-time must be a positive integer");
            }
            else if (values > 1 && Token.Is(word, "GROUP"u8))
            {
                ThrowIf(!isGroup, "ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.");
                (GroupAt, at) = (at + 1, at + 2);
            }
            else if (Features.ConsumerActivity.IsEnabledAt(level) && Token.Is(word, StreamReadCommands.RetryOption))
            {
                IsRetry = true;
            }
            else
            {
                ThrowIf(!Token.Is(word, "NOACK"u8));
                ThrowIf(!isGroup, "ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.");
                SkipsAcknowledgment = true;
            }
        }
        FirstKey = at + 1;
        KeyCount = Math.DivRem(arguments.Count - FirstKey, 2, out var unpaired);
        ThrowIf(unpaired > 0,
            "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.");
        ThrowIf(isGroup && GroupAt == 0, "ERR Missing GROUP option for XREADGROUP");
        // Routing and access control took the keys after the first such word.
        ThrowIf(isGroup && Token.IndexOf(arguments, StreamReadCommands.GroupKeywordFrom, "STREAMS"u8) != at,
            "ERR GROUP must be the first option if the group or the consumer is named STREAMS");
    }

    public long Count { get; } = long.MaxValue;
    public long? TimeoutMs { get; }
    /// <summary>Pending entries that have been idle this long are delivered before new ones.</summary>
    public long? ClaimMs { get; }

    public bool SkipsAcknowledgment { get; }

    public bool IsRetry { get; }

    /// <summary>The index of the group's name, which the consumer's follows.</summary>
    public int GroupAt { get; }

    public int FirstKey { get; }
    public int KeyCount { get; }

    public WaitPlan? Plan => TimeoutMs is not { } timeout ? null : new(KeyType.Stream, FirstKey, KeyCount, timeout)
    {
        GroupAt = GroupAt,
        RetryMs = ClaimMs is { } idleMs ? Math.Clamp(idleMs / 10, 50, 1000) : null,
    };
}
