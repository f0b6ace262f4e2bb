using System.Buffers.Binary;
using ShardStore.Storage;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Control.Consensus;

/// <summary>A file of a few bytes in DotNext's format, which has no checksum. Its mirror holds the same bytes and their
/// CRC32C, so that either file can be restored from the other. The content is read only once. Thread-safe.</summary>
internal sealed class MirroredFile : IDisposable
{
    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly string _path;
    private volatile byte[] _content;

    /// <summary>The two files also differ after a crash between their writes. Either content is right then, because
    /// nothing was promised before both were durable.</summary>
    public MirroredFile(string path)
    {
        _path = path;
        _content = File.Exists(path) ? File.ReadAllBytes(path) : [];
        HasMirror = File.Exists(MirrorPath);
        if (!HasMirror)
            return;
        var mirror = File.ReadAllBytes(MirrorPath);
        var mirrored = mirror[..Math.Max(0, mirror.Length - sizeof(uint))];
        if (!mirror.SequenceEqual(WithChecksum(mirrored)))
        {
            Repaired = new StorageCorruptException(MirrorPath, 0, "a valid checksum");
            DurableFile.Write(MirrorPath, WithChecksum(_content));
        }
        else if (!mirrored.SequenceEqual(_content))
        {
            Repaired = new StorageCorruptException(path, mirrored.CommonPrefixLength(_content), "its mirror's content");
            DurableFile.Write(path, _content = mirrored);
        }
    }

    public ReadOnlyMemory<byte> Content => _content;

    public bool HasMirror { get; private set; }

    /// <summary>What was wrong when the file was opened.</summary>
    public StorageCorruptException? Repaired { get; }

    private string MirrorPath => _path + ".mirror";

    public Task AddMirrorAsync() => ChangeAsync(content =>
    {
        if (!HasMirror)
            DurableFile.Write(MirrorPath, WithChecksum(content));
        HasMirror = true;
        return content;
    });

    /// <summary>Replaces the content durably. The function receives a copy, which it may change and return.</summary>
    public async Task ChangeAsync(Func<byte[], byte[]> change)
    {
        await _writing.WaitAsync().ConfigureAwait(false);
        try
        {
            var (before, after) = (_content, change([.. _content]));
            if (before.SequenceEqual(after))
                return;
            _content = after;
            var isInPlace = before.Length == after.Length;
            await Task.WhenAll(
                WriteAsync(_path, after, isInPlace),
                HasMirror ? WriteAsync(MirrorPath, WithChecksum(after), isInPlace) : Task.CompletedTask)
                .ConfigureAwait(false);
        }
        finally
        {
            _writing.Release();
        }
    }

    public void Dispose() => _writing.Dispose();

    private static Task WriteAsync(string path, byte[] bytes, bool isInPlace) =>
        isInPlace ? Task.Run(() => DurableFile.Overwrite(path, bytes)) : Task.Run(() => DurableFile.Write(path, bytes));

    private static byte[] WithChecksum(byte[] content)
    {
        var bytes = new byte[content.Length + sizeof(uint)];
        content.CopyTo(bytes, 0);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(content.Length), Crc32C.Compute(content));
        return bytes;
    }
}
