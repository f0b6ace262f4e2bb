namespace ShardStore.Resp;

/// <summary>Reads requests (RESP arrays and inline lines) out of bytes that may end anywhere. Resumable: bytes that
/// were understood are taken off the input at once, so a large argument that arrives in many pieces is never looked at
/// twice; what is left comes again in front of the next bytes. After a protocol error the reader must not be used
/// again.</summary>
public sealed class RespRequestReader
{
    private const int BetweenRequests = -1;
    private const int BetweenArguments = -1;
    private const byte Return = (byte)'\r';

    private readonly RespLimits _limits;
    private int _argumentsLeft = BetweenRequests;
    private long _bulkLeft = BetweenArguments;
    private int _terminatorLeft;

    public RespRequestReader(RespLimits? limits = null) => _limits = limits ?? RespLimits.Default;

    /// <summary>False: the smaller limits for strangers hold.</summary>
    public bool IsAuthenticated { get; set; } = true;

    /// <summary>After <see cref="RespReadResult.ProtocolError"/>: what to answer, without the '-'.</summary>
    public string ErrorText { get; private set; } = "";

    /// <summary>A request has begun, and is not complete.</summary>
    public bool IsWithinRequest => _argumentsLeft != BetweenRequests;

    /// <summary>The bytes of the current argument that have been announced but not received.</summary>
    public long AnnouncedBytes => Math.Max(_bulkLeft, 0);

    private int LineBytesMax =>
        IsAuthenticated ? _limits.LineBytesMax : Math.Min(_limits.LineBytesMax, _limits.UnauthenticatedBulkBytesMax);

    /// <summary>Reads on from where it stopped. <paramref name="into"/> must be the same, untouched, object until a
    /// request is complete.</summary>
    public RespReadResult Read(ref ReadOnlySpan<byte> input, RespArguments into)
    {
        while (true)
        {
            if (_argumentsLeft == BetweenRequests)
            {
                if (input.IsEmpty)
                    return RespReadResult.NeedMore;
                into.Clear();
                var result = input[0] == '*' ? ReadCount(ref input) : ReadInline(ref input, into);
                if (result != null)
                    return result.Value;
                continue;
            }
            if (_argumentsLeft == 0)
            {
                _argumentsLeft = BetweenRequests;
                return RespReadResult.Request;
            }
            var argument = ReadArgument(ref input, into);
            if (argument != null)
                return argument.Value;
        }
    }

    /// <summary>Null: go on.</summary>
    private RespReadResult? ReadCount(ref ReadOnlySpan<byte> input)
    {
        if (!TryTakeLine(ref input, out var line, out var isTooLong))
            return isTooLong ? Fail("too big mbulk count string") : RespReadResult.NeedMore;
        if (!TryParse(line[1..], out var count) || count > _limits.ArgumentsMax)
            return Fail("invalid multibulk length");
        if (!IsAuthenticated && count > _limits.UnauthenticatedArgumentsMax)
            return Fail("unauthenticated multibulk length");
        if (count > 0)
            _argumentsLeft = (int)count;
        return null;
    }

    private RespReadResult? ReadArgument(ref ReadOnlySpan<byte> input, RespArguments into)
    {
        if (_bulkLeft == BetweenArguments)
        {
            var header = ReadBulkLength(ref input, into);
            if (header != null)
                return header;
        }
        CopyBulk(ref input, into);
        if (_bulkLeft > 0)
            return RespReadResult.NeedMore;
        // Like Redis, the two bytes after an argument are skipped whatever they are.
        var skip = Math.Min(_terminatorLeft, input.Length);
        input = input[skip..];
        _terminatorLeft -= skip;
        if (_terminatorLeft > 0)
            return RespReadResult.NeedMore;
        into.EndArgument();
        _bulkLeft = BetweenArguments;
        _argumentsLeft--;
        return null;
    }

    private RespReadResult? ReadBulkLength(ref ReadOnlySpan<byte> input, RespArguments into)
    {
        if (input.IsEmpty)
            return RespReadResult.NeedMore;
        var first = input[0];
        if (!TryTakeLine(ref input, out var line, out var isTooLong))
            return isTooLong ? Fail("too big bulk count string") : RespReadResult.NeedMore;
        if (first != '$')
            return Fail($"expected '$', got '{(char)first}'");
        if (!TryParse(line[1..], out var length) || length < 0 || length > _limits.BulkBytesMax)
            return Fail("invalid bulk length");
        if (!IsAuthenticated && into.ByteCount + length > _limits.UnauthenticatedBulkBytesMax)
            return Fail("unauthenticated bulk length");
        if (into.ByteCount + into.SkippedBytes + length > _limits.RequestBytesMax)
            return Fail("too big request");
        if (into.SkippedBytes > 0 || into.ByteCount + length > _limits.KeptBytesMax)
            into.SkippedBytes += length;
        _bulkLeft = length;
        _terminatorLeft = 2;
        return null;
    }

    private void CopyBulk(ref ReadOnlySpan<byte> input, RespArguments into)
    {
        var count = (int)Math.Min(_bulkLeft, input.Length);
        if (into.SkippedBytes == 0)
            into.Append(input[..count], _bulkLeft - count);
        input = input[count..];
        _bulkLeft -= count;
    }

    private RespReadResult? ReadInline(ref ReadOnlySpan<byte> input, RespArguments into)
    {
        var end = input.IndexOf((byte)'\n');
        if ((end < 0 ? input.Length : end) > LineBytesMax)
            return Fail("too big inline request");
        if (end < 0)
            return RespReadResult.NeedMore;
        var text = input[..end];
        input = input[(end + 1)..];
        if (!InlineSplitter.TrySplit(text.TrimEnd((byte)'\r'), into))
            return Fail("unbalanced quotes in request");
        if (into.Count == 0)
            return null;
        if (IsHttp(into[0]))
            return RespReadResult.CloseSilently;
        if (!IsAuthenticated && into.Count > _limits.UnauthenticatedArgumentsMax)
            return Fail("unauthenticated multibulk length");
        return RespReadResult.Request;
    }

    private static bool IsHttp(ReadOnlySpan<byte> word) =>
        System.Text.Ascii.EqualsIgnoreCase(word, "POST"u8) || System.Text.Ascii.EqualsIgnoreCase(word, "Host:"u8);

    /// <summary>Takes a line that ends at '\r' and any one byte, as Redis does.</summary>
    private bool TryTakeLine(ref ReadOnlySpan<byte> input, out ReadOnlySpan<byte> line, out bool isTooLong)
    {
        line = default;
        // Most of these lines are too short for a vectorized search to pay.
        var end = input is [not Return, not Return, var third, var fourth, ..] && (third == Return || fourth == Return)
            ? (third == Return ? 2 : 3)
            : input.IndexOf(Return);
        isTooLong = end < 0 && input.Length > LineBytesMax;
        if (end < 0 || input.Length < end + 2)
            return false;
        line = input[..end];
        input = input[(end + 2)..];
        return true;
    }

    /// <summary>Digits, perhaps behind a '-'. More of them than any allowed number has are refused.</summary>
    private static bool TryParse(ReadOnlySpan<byte> digits, out long value)
    {
        value = 0;
        var isNegative = digits.Length > 0 && digits[0] == '-';
        if (isNegative)
            digits = digits[1..];
        if (digits.Length is 0 or > 18)
            return false;
        foreach (var digit in digits)
        {
            if (digit is < (byte)'0' or > (byte)'9')
                return false;
            value = (value * 10) + (digit - '0');
        }
        value = isNegative ? -value : value;
        return true;
    }

    private RespReadResult Fail(string what)
    {
        ErrorText = "ERR Protocol error: " + what;
        return RespReadResult.ProtocolError;
    }
}
