using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>LCS: the longest row of bytes that two values have in common, not necessarily side by side. By the table of
/// lengths of all pairs of prefixes, walked backwards as Redis does, so that of several answers it is the same.
/// </summary>
internal static class CommonSubsequence
{
    /// <summary>Size of the table. Unit: bytes. It is filled while the shard waits: about a twentieth of a second.
    /// </summary>
    private const long TableBytesMax = 32 << 20;

    private readonly record struct Options(bool IsLength, bool IsIndex, bool TellsLengths, long LengthMin);

    private readonly record struct Match(int First, int Second, int Length);

    public static void Run(ReadContext context, ArgumentList arguments)
    {
        var first = StringOf(context, arguments[1]).ToArray();
        var second = StringOf(context, arguments[2]);
        if (!TryParse(context.Reply, arguments, out var options))
            return;
        var width = second.Length + 1;
        if ((first.Length + 1L) * width * sizeof(int) > TableBytesMax)
        {
            throw new CommandException(
                $"ERR Insufficient memory, transient memory for LCS exceeds {TableBytesMax >> 20} MiB")
            { IsRestriction = true };
        }
        var lengths = Fill(first, second);
        var length = lengths[^1];
        if (options.IsLength)
        {
            context.Reply.WriteInteger(length);
            return;
        }
        var common = new byte[length];
        var matches = Walk(first, second, lengths, common);
        if (options.IsIndex)
            WriteMatches(context.Reply, matches, length, options);
        else
            context.Reply.WriteBulk(common);
    }

    private static ReadOnlySpan<byte> StringOf(ReadContext context, ReadOnlySpan<byte> key) =>
        !context.Keys.TryRead(key) ? []
        : context.Keys.Record.IsString ? StringValue.OfLastRead(context, key).ReadAll()
        : throw new CommandException("ERR The specified keys must contain string values");

    private static bool TryParse(RespWriter reply, ArgumentList arguments, out Options options)
    {
        options = default;
        for (var i = 3; i < arguments.Count; i++)
        {
            long lengthMin = 0;
            if (Token.Is(arguments[i], "IDX"u8))
                options = options with { IsIndex = true };
            else if (Token.Is(arguments[i], "LEN"u8))
                options = options with { IsLength = true };
            else if (Token.Is(arguments[i], "WITHMATCHLEN"u8))
                options = options with { TellsLengths = true };
            else if (!Token.Is(arguments[i], "MINMATCHLEN"u8) || i + 1 == arguments.Count)
                return Refuse(reply, RespErrorText.Syntax);
            else if (!Token.TryInteger(reply, arguments[++i], out lengthMin))
                return false;
            else
                options = options with { LengthMin = lengthMin };
        }
        return !options.IsLength || !options.IsIndex
            || Refuse(reply, "ERR If you want both the length and indexes, please just use IDX.");
    }

    private static bool Refuse(RespWriter reply, string error)
    {
        reply.WriteError(error);
        return false;
    }

    private static int[] Fill(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        var width = second.Length + 1;
        var lengths = new int[(first.Length + 1) * width];
        for (var i = 1; i <= first.Length; i++)
        {
            var above = lengths.AsSpan((i - 1) * width, width);
            var row = lengths.AsSpan(i * width, width);
            for (var j = 1; j < row.Length; j++)
                row[j] = first[i - 1] == second[j - 1] ? above[j - 1] + 1 : Math.Max(above[j], row[j - 1]);
        }
        return lengths;
    }

    /// <summary>Fills in the common bytes, and returns where they stand side by side in both, the last first.</summary>
    private static List<Match> Walk(
        ReadOnlySpan<byte> first, ReadOnlySpan<byte> second, int[] lengths, Span<byte> common)
    {
        var matches = new List<Match>();
        var width = second.Length + 1;
        var (i, j, left, run) = (first.Length, second.Length, common.Length, 0);
        while (i > 0 && j > 0)
        {
            if (first[i - 1] == second[j - 1])
            {
                common[--left] = first[i - 1];
                (i, j, run) = (i - 1, j - 1, run + 1);
                if (i > 0 && j > 0)
                    continue;
            }
            if (run > 0)
                matches.Add(new Match(i, j, run));
            run = 0;
            if (i > 0 && j > 0 && lengths[((i - 1) * width) + j] > lengths[(i * width) + j - 1])
                i--;
            else
                j--;
        }
        return matches;
    }

    private static void WriteMatches(RespWriter reply, List<Match> matches, int length, Options options)
    {
        matches.RemoveAll(match => match.Length < options.LengthMin);
        reply.WriteMapHeader(2);
        reply.WriteBulk("matches"u8);
        reply.WriteArrayHeader(matches.Count);
        foreach (var match in matches)
        {
            reply.WriteArrayHeader(options.TellsLengths ? 3 : 2);
            WriteRange(reply, match.First, match.Length);
            WriteRange(reply, match.Second, match.Length);
            if (options.TellsLengths)
                reply.WriteInteger(match.Length);
        }
        reply.WriteBulk("len"u8);
        reply.WriteInteger(length);
    }

    private static void WriteRange(RespWriter reply, int start, int length)
    {
        reply.WriteArrayHeader(2);
        reply.WriteInteger(start);
        reply.WriteInteger(start + length - 1);
    }
}
