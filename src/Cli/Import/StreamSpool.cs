using System.Buffers;
using System.Collections.Concurrent;
using System.Threading.Channels;

namespace ShardStore.Cli.Import;

/// <summary>Keeps the replication stream in temporary files until it is applied, because Redis disconnects a replica
/// that does not read. One writer and one reader.</summary>
internal sealed class StreamSpool(string path) : IDisposable
{
    private const long SegmentBytes = 64 << 20;

    // Their number is limited by the disk.
    private readonly ConcurrentQueue<FileStream> _segments = new();
    private readonly Channel<bool> _written = Channel.CreateBounded<bool>(1);
    private FileStream? _last;
    private long _readPosition;

    public void Write(ReadOnlySequence<byte> bytes)
    {
        if (_last is not { Position: < SegmentBytes })
        {
            _segments.Enqueue(_last = new FileStream(path, FileMode.Create, FileAccess.ReadWrite, FileShare.None, 0));
            // The file lives on without its name, so that even a crash leaves nothing behind.
            File.Delete(path);
        }
        foreach (var part in bytes)
            _last.Write(part.Span);
        _written.Writer.TryWrite(true);
    }

    /// <summary>The reader gets the failure once it has read everything.</summary>
    public void Fail(Exception failure) => _written.Writer.TryComplete(failure);

    /// <summary>Waits for at least one byte.</summary>
    public async Task<int> ReadAsync(Memory<byte> into, CancellationToken stop)
    {
        while (true)
        {
            var isComplete = _segments.Count > 1;
            var count = _segments.TryPeek(out var first)
                ? RandomAccess.Read(first.SafeFileHandle, into.Span, _readPosition) : 0;
            _readPosition += count;
            if (count > 0)
                return count;
            if (isComplete && _segments.TryDequeue(out first))
            {
                await first.DisposeAsync();
                _readPosition = 0;
            }
            else if (await _written.Reader.WaitToReadAsync(stop))
            {
                _written.Reader.TryRead(out _);
            }
        }
    }

    public void Dispose()
    {
        while (_segments.TryDequeue(out var segment))
            segment.Dispose();
    }
}
