using System.Buffers;

namespace ShardStore.Engine;

/// <summary>Reads the fields of a transaction's messages and records. A number is a varint, and a byte string or a list
/// follows its length.</summary>
internal ref struct FieldReader(ReadOnlySpan<byte> bytes)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;
    private int _at;

    public readonly int Length => _bytes.Length;

    public readonly bool HasMore => _at < _bytes.Length;

    public readonly ReadOnlySpan<byte> Rest => _bytes[_at..];

    public long Number() => Varint.Read(_bytes, ref _at);

    public bool Flag() => Number() != 0;

    public ReadOnlySpan<byte> Bytes() => _bytes[Range()];

    /// <summary>Skips a byte string, and returns its place.</summary>
    public Range Range()
    {
        var length = (int)Number();
        return _at..(_at += length);
    }
}

internal static class FieldWriter
{
    extension(IBufferWriter<byte> into)
    {
        public void Number(long number) => Varint.Write(into, number);

        public void Flag(bool flag) => Varint.Write(into, flag ? 1 : 0);

        public void Bytes(ReadOnlySpan<byte> bytes)
        {
            Varint.Write(into, bytes.Length);
            into.Write(bytes);
        }
    }
}
