using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace ShardStore.Engine;

/// <summary>Converts between the sizes of a page's entries, which are stored as varints, and the offsets at which the
/// entries start. There is one more offset than there are entries. Eight sizes of one byte each are converted at once.
/// </summary>
internal static class EntrySizes
{
    private const int Group = sizeof(ulong);
    private const int OneByteMax = 0x7F;
    private const ulong ContinuationBits = 0x8080_8080_8080_8080;

    /// <summary>Fills in all offsets but the first, which must be 0, and returns the number of bytes read.</summary>
    public static int Read(ReadOnlySpan<byte> stored, Span<int> starts)
    {
        var (at, end) = (0, 0);
        for (; at + Group < starts.Length; at += Group)
        {
            var sizes = MemoryMarshal.Read<ulong>(stored[at..]);
            if ((sizes & ContinuationBits) != 0)
                break;
            // A prefix sum. An index beyond the vector selects zero.
            var sums = Vector128.WidenLower(Vector128.CreateScalar(sizes).AsByte());
            sums += Vector128.Shuffle(sums, Vector128.Create((ushort)8, 0, 1, 2, 3, 4, 5, 6));
            sums += Vector128.Shuffle(sums, Vector128.Create((ushort)8, 8, 0, 1, 2, 3, 4, 5));
            sums += Vector128.Shuffle(sums, Vector128.Create((ushort)8, 8, 8, 8, 0, 1, 2, 3));
            var ends = Vector256.Create(Vector128.WidenLower(sums), Vector128.WidenUpper(sums)).AsInt32();
            (ends + Vector256.Create(end)).CopyTo(starts[(at + 1)..]);
            end += sums[Group - 1];
        }
        foreach (ref var start in starts[(at + 1)..])
            start = end += (int)Varint.Read(stored, ref at);
        return at;
    }

    public static void Write(ReadOnlySpan<int> starts, Span<byte> stored)
    {
        var at = 0;
        for (; at + Group < starts.Length; at += Group)
        {
            var sizes = Vector256.Create(starts[(at + 1)..]) - Vector256.Create(starts[at..]);
            if (Vector256.GreaterThanAny(sizes, Vector256.Create(OneByteMax)))
                break;
            var narrow = Vector128.Narrow(sizes.GetLower(), sizes.GetUpper());
            MemoryMarshal.Write(stored[at..], Vector128.Narrow(narrow, narrow).AsUInt64().ToScalar());
        }
        for (var i = at + 1; i < starts.Length; i++)
            Varint.Write(stored, ref at, starts[i] - starts[i - 1]);
    }

    public static void Shift(Span<int> starts, int distance)
    {
        for (; starts.Length >= Group; starts = starts[Group..])
            (Vector256.Create<int>(starts) + Vector256.Create(distance)).CopyTo(starts);
        foreach (ref var start in starts)
            start += distance;
    }
}
