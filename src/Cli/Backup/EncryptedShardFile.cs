using System.Buffers;
using System.Security.Cryptography;
using ShardStore.Storage;
using ShardStore.Storage.Encryption;

namespace ShardStore.Cli.Backup;

/// <summary>Reads a shard's file of an encrypted backup as its plaintext. The file is a random id, followed by a
/// message of the backup's key for each 256 KiB. The last one is shorter, and may be empty. Each is authenticated with
/// the id and its number, so none can be moved, left out, or taken from another file.</summary>
internal sealed class EncryptedShardFile(FileStream file, EncryptionKey key) : Stream
{
    private const int IdBytes = 16;
    private const int PartBytes = 256 << 10;
    private const int MessageBytes = PartBytes + EncryptionKey.OverheadBytes;

    private readonly byte[] _id = new byte[IdBytes];
    private readonly byte[] _message = new byte[MessageBytes];
    private (long Number, byte[] Bytes) _part = (-1, []);

    public override bool CanRead => true;
    public override bool CanSeek => true;
    public override bool CanWrite => false;
    public override long Position { get; set; }

    public override long Length => Math.Max(
        0, file.Length - IdBytes - ((((file.Length - IdBytes) / MessageBytes) + 1) * EncryptionKey.OverheadBytes));

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        var (number, offset) = Math.DivRem(Position, PartBytes);
        if (_part.Number != number)
            _part = (number, ReadPart(number));
        var count = Math.Min(buffer.Length, _part.Bytes.Length - (int)offset);
        _part.Bytes.AsSpan((int)offset, count).CopyTo(buffer);
        Position += count;
        return count;
    }

    public override long Seek(long offset, SeekOrigin origin) =>
        Position = offset + origin switch { SeekOrigin.Current => Position, SeekOrigin.End => Length, _ => 0 };

    public override void Flush() => file.Flush();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            file.Dispose();
        base.Dispose(disposing);
    }

    private static string NameOf(byte[] id, long number) => $"backup {Convert.ToHexString(id)} {number}";

    private byte[] ReadPart(long number)
    {
        var position = IdBytes + (number * MessageBytes);
        if (_part.Number < 0)
            file.ReadAtLeast(_id, IdBytes, throwOnEndOfStream: false);
        file.Position = position;
        var length = file.ReadAtLeast(_message, MessageBytes, throwOnEndOfStream: false);
        return key.TryDecrypt(NameOf(_id, number), _message.AsSpan(0, length))
            ?? throw new StorageCorruptException(file.Name, position, "a valid authentication tag");
    }

    /// <summary>Writes such a file.</summary>
    /// <param name="key">The backup's key.</param>
    /// <param name="append">Receives the bytes of the file.</param>
    internal sealed class Writer(EncryptionKey key, Action<ReadOnlySpan<byte>> append)
    {
        private readonly byte[] _id = RandomNumberGenerator.GetBytes(IdBytes);
        private readonly ArrayBufferWriter<byte> _part = new(PartBytes);
        private long _number;

        public void Append(ReadOnlySpan<byte> bytes)
        {
            while (!bytes.IsEmpty)
            {
                var count = Math.Min(bytes.Length, PartBytes - _part.WrittenCount);
                _part.Write(bytes[..count]);
                bytes = bytes[count..];
                if (_part.WrittenCount == PartBytes)
                    WritePart();
            }
        }

        public void Complete() => WritePart();

        private void WritePart()
        {
            if (_number == 0)
                append(_id);
            append(key.Encrypt(NameOf(_id, _number++), _part.WrittenSpan));
            _part.ResetWrittenCount();
        }
    }
}
