namespace ShardStore.Storage.Files;

/// <summary>An open file, read and written at given offsets. Reads may run beside a write to another place.
/// Errors of the world (no space, I/O error) throw <see cref="IOException"/>.</summary>
public interface IFile : IDisposable
{
    string Path { get; }

    long Length { get; }

    /// <summary>Fills <paramref name="into"/> as far as the file reaches; fewer bytes only at its end.</summary>
    int ReadAt(long offset, Span<byte> into);

    /// <summary>Asks the system to drop its copy of what is on the disk, so that the next reads come from there.
    /// Advice: a file that nobody caches has nothing to do.</summary>
    void ForgetCached()
    {
        // Simulated disks have no cache above them.
    }

    /// <summary>Writes all bytes or throws. Not durable before <see cref="Sync"/>.</summary>
    void WriteAt(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>Like <see cref="WriteAt"/>, for a file that holds only zeros from <paramref name="offset"/> on and is
    /// synced after each write. That allows a cheaper sync.</summary>
    /// <param name="offset">The end of the written bytes.</param>
    /// <param name="bytes">What is appended.</param>
    /// <param name="hasLargeRecords">Reading them later takes few requests, so the system need not cache them.</param>
    void Append(long offset, ReadOnlySpan<byte> bytes, bool hasLargeRecords = false) => WriteAt(offset, bytes);

    /// <summary>Cuts the file, or extends it by zeros that take no space yet.</summary>
    void SetLength(long length);

    /// <summary>Extends the file to at least <paramref name="length"/> by zeros whose space is reserved: later writes
    /// below it cannot run out of space. Throws when there is not enough.</summary>
    void Preallocate(long length);

    /// <summary>Makes contents and length durable. A failure throws <see cref="FatalStorageException"/>: the kernel
    /// may have dropped the unwritten pages, so a second sync that succeeds would prove nothing.</summary>
    void Sync();
}
