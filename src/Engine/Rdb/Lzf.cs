namespace ShardStore.Engine;

/// <summary>Unpacks LZF, in which Redis packs long values: runs of bytes as they are, and copies from earlier on.
/// </summary>
internal static class Lzf
{
    private const int PlainEnd = 32;
    private const int LongCopy = 7;

    /// <summary>True when the packed bytes fill <paramref name="into"/> exactly.</summary>
    public static bool TryUnpack(ReadOnlySpan<byte> packed, Span<byte> into)
    {
        var (at, filled) = (0, 0);
        while (at < packed.Length)
        {
            int control = packed[at++];
            if (control < PlainEnd)
            {
                var count = control + 1;
                if (count > packed.Length - at || count > into.Length - filled)
                    return false;
                packed.Slice(at, count).CopyTo(into[filled..]);
                (at, filled) = (at + count, filled + count);
                continue;
            }
            var length = control >> 5;
            if (packed.Length - at < (length == LongCopy ? 2 : 1))
                return false;
            if (length == LongCopy)
                length += packed[at++];
            length += 2;
            var from = filled - ((control & 0x1F) << 8) - packed[at++] - 1;
            if (from < 0 || length > into.Length - filled)
                return false;
            // Byte by byte: it may reach into what it writes.
            for (; length > 0; length--)
                into[filled++] = into[from++];
        }
        return filled == into.Length;
    }
}
