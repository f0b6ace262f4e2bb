namespace ShardStore.Storage.Faster;

/// <summary>Room to write a <see cref="StoredKey"/> in, kept for the next one.</summary>
/// <param name="sharesLongKeys">A long key goes into a buffer of the thread, and is valid only until the next one.
/// </param>
internal sealed class KeyRoom(bool sharesLongKeys = false)
{
    [ThreadStatic]
    private static KeyRoom? t_shared;

    private byte[] _bytes = new byte[256];

    public ReadOnlySpan<byte> Of(KeySpace space, ReadOnlySpan<byte> key)
    {
        Span<byte> into = Room(key.Length);
        return into[..StoredKey.Write(into, space, key)];
    }

    public ReadOnlySpan<byte> OfPart(KeySpace space, ReadOnlySpan<byte> key, int part)
    {
        Span<byte> into = Room(key.Length);
        return into[..StoredKey.WritePart(into, space, key, part)];
    }

    private Span<byte> Room(int keyBytes)
    {
        int length = 1 + keyBytes + StoredKey.PartNumberBytes;
        return _bytes.Length >= length ? _bytes : Grow(keyBytes, length);
    }

    private Span<byte> Grow(int keyBytes, int length) => sharesLongKeys
        ? (t_shared ??= new KeyRoom()).Room(keyBytes)
        : _bytes = new byte[Math.Max(length, _bytes.Length * 2)];
}
