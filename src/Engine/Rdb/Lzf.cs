namespace ShardStore.Engine;

/// <summary>LZF, in which Redis packs long values: runs of bytes as they are, and copies from earlier on.</summary>
internal static class Lzf
{
    private const int PlainEnd = 32;
    private const int LongCopy = 7;
    private const int LongCopyBytesMin = LongCopy + 2;
    private const int LongCopyBytesMax = LongCopyBytesMin + byte.MaxValue;

    /// <summary>Packs only runs of zeros. Finding them costs far less than a search for other repetitions.</summary>
    public static void PackZeros(ReadOnlySpan<byte> value, RdbWriter into)
    {
        ReadOnlySpan<byte> run = stackalloc byte[1 + LongCopyBytesMin];
        while (!value.IsEmpty)
        {
            // The first zero of a run is plain, and the copies repeat it.
            var plainBytes = value.IndexOf(run) is >= 0 and var start ? start + 1 : value.Length;
            for (var at = 0; at < plainBytes; at += PlainEnd)
            {
                var count = Math.Min(PlainEnd, plainBytes - at);
                into.WriteByte((byte)(count - 1));
                into.WriteRaw(value.Slice(at, count));
            }
            value = value[plainBytes..];
            var zeros = value.IndexOfAnyExcept((byte)0) is >= 0 and var end ? end : value.Length;
            while (zeros >= LongCopyBytesMin)
            {
                var count = Math.Min(LongCopyBytesMax, zeros);
                into.WriteRaw([LongCopy << 5, (byte)(count - LongCopyBytesMin), 0]);
                value = value[count..];
                zeros -= count;
            }
        }
    }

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
