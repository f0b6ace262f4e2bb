using Microsoft.Win32.SafeHandles;

namespace ShardStore.Storage.Files;

internal sealed class DiskFile(string path, SafeFileHandle handle) : IFile
{
    private readonly DirectWriter _direct = new(path);
    private DirectAppender? _appender;

    public string Path { get; } = path;

    public long Length => RandomAccess.GetLength(handle);

    public int ReadAt(long offset, Span<byte> into)
    {
        var total = 0;
        while (total < into.Length)
        {
            var count = RandomAccess.Read(handle, into[total..], offset + total);
            if (count == 0)
                break;
            total += count;
        }
        return total;
    }

    public void ForgetCached() => LibC.ForgetCached(handle);

    public void WriteAt(long offset, ReadOnlySpan<byte> bytes)
    {
        _appender?.Forget();
        var start = DirectWriter.Align(offset);
        var end = DirectWriter.AlignDown(offset + bytes.Length);
        if (end - start < DirectWriter.BytesMin
            || !_direct.TryWrite(start, bytes[(int)(start - offset)..(int)(end - offset)]))
        {
            RandomAccess.Write(handle, bytes, offset);
            return;
        }
        RandomAccess.Write(handle, bytes[..(int)(start - offset)], offset);
        RandomAccess.Write(handle, bytes[(int)(end - offset)..], end);
    }

    public void Append(long offset, ReadOnlySpan<byte> bytes, bool hasLargeRecords = false)
    {
        _appender ??= new DirectAppender(handle, _direct);
        if (!_appender.TryAppend(offset, bytes, hasLargeRecords))
            WriteAt(offset, bytes);
    }

    public void SetLength(long length)
    {
        _appender?.Forget();
        RandomAccess.SetLength(handle, length);
    }

    public void Preallocate(long length) => LibC.Preallocate(handle, Path, length);

    public void Sync() => LibC.SyncFile(handle, Path);

    public void Dispose()
    {
        _direct.Dispose();
        handle.Dispose();
    }
}
