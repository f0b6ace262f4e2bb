using System.Runtime.CompilerServices;

namespace ShardStore.Engine;

/// <summary>A reusable buffer. Text that was taken from it stays valid when it grows, until it is shortened.</summary>
internal sealed class TextBuffer
{
    private const int KeptBytesMax = 64 << 10;
    private const int GrowthBytesMax = 8 << 20;

    private byte[] _bytes = [];

    public int Length { get; set; }

    public ReadOnlyMemory<byte> From(int start) => _bytes.AsMemory(start..Length);

    public void Add(char letter) => Add([(byte)letter]);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(scoped ReadOnlySpan<byte> text)
    {
        Reserve(text.Length);
        text.CopyTo(_bytes.AsSpan(Length));
        Length += text.Length;
    }

    public ReadOnlyMemory<byte> Copy(scoped ReadOnlySpan<byte> text)
    {
        Add(text);
        return From(Length - text.Length);
    }

    public void Reserve(int bytes)
    {
        if (Length + bytes > _bytes.Length)
            Array.Resize(ref _bytes, Length + bytes + Math.Clamp(Length, 256, GrowthBytesMax));
    }

    public void Clear()
    {
        Length = 0;
        if (_bytes.Length > KeptBytesMax)
            _bytes = [];
    }
}
