namespace ShardStore.Tests;

/// <summary>Changes a file behind the back of its owner, as a bad disk does.</summary>
internal static class FileDamage
{
    public static void FlipBit(string path, long offset, int bit = 0) =>
        Change(path, offset, 1, bytes => bytes[0] ^= (byte)(1 << bit));

    /// <summary>Flips a bit, or fills a sector with zeros, noise or the content of another one. Returns what it did.
    /// </summary>
    /// <param name="random">Chooses the kind, and a place before the zeros that the file may have reserved.</param>
    /// <param name="path">The file.</param>
    /// <param name="marker">Half of the places are near these bytes, because most of a file may be values.</param>
    public static string Inflict(Random random, string path, ReadOnlySpan<byte> marker = default)
    {
        var content = File.ReadAllBytes(path);
        var used = Math.Min(content.Length, content.AsSpan().LastIndexOfAnyExcept((byte)0) + 1 + sizeof(long));
        var offset = random.Next(used);
        if (!marker.IsEmpty && random.Next(2) == 0 && content.AsSpan(offset).IndexOf(marker) is >= 0 and var ahead)
            offset = Math.Clamp(offset + ahead + random.Next(-16, 48), 0, used - 1);
        var sectorBytes = random.Next(2) == 0 ? 512 : 4096;
        var start = offset & -sectorBytes;
        var length = Math.Min(sectorBytes, content.Length - start);
        switch (random.Next(6))
        {
            case 0:
                Change(path, start, length, Array.Clear);
                return $"{length} zeros at {start} of {path}";
            case 1:
                Change(path, start, length, random.NextBytes);
                return $"{length} random bytes at {start} of {path}";
            case 2 when start > 0:
                var source = random.Next(start) & -sectorBytes;
                Change(path, start, length, bytes => content.AsSpan(source, length).CopyTo(bytes));
                return $"{length} bytes from {source} at {start} of {path}";
            default:
                FlipBit(path, offset, random.Next(8));
                return $"a flipped bit at {offset} of {path}";
        }
    }

    private static void Change(string path, long offset, int length, Action<byte[]> change)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var bytes = new byte[length];
        RandomAccess.Read(file, bytes, offset);
        change(bytes);
        RandomAccess.Write(file, bytes, offset);
    }
}
