using System.Buffers;

namespace ShardStore.Node.Control.Archive;

/// <summary>A sequence of bytes of any length, stored as numbered objects.</summary>
internal sealed record Blob(string Name, int Parts, long Bytes)
{
    public string NameOf(int part) => $"{Name}.{part}";

    public IEnumerable<string> Names() => Enumerable.Range(0, Parts).Select(NameOf);
}

/// <summary>Uploads a <see cref="Blob"/> with one part in memory at a time.</summary>
internal sealed class BlobWriter(Repository repository, string name) : IDisposable
{
    private const int PartBytes = 4 << 20;

    private readonly byte[] _part = ArrayPool<byte>.Shared.Rent(PartBytes);
    private Blob _written = new(name, Parts: 0, Bytes: 0);
    private int _length;

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken stop)
    {
        while (!bytes.IsEmpty)
        {
            var count = Math.Min(bytes.Length, PartBytes - _length);
            bytes[..count].CopyTo(_part.AsMemory(_length));
            (bytes, _length) = (bytes[count..], _length + count);
            if (_length == PartBytes)
                await FlushAsync(stop);
        }
    }

    /// <summary>Returns everything that has been written so far.</summary>
    public async Task<Blob> FlushAsync(CancellationToken stop)
    {
        if (_length == 0)
            return _written;
        await repository.WriteAsync(_written.NameOf(_written.Parts), _part.AsMemory(0, _length), stop);
        (_written, _length) = (new Blob(name, _written.Parts + 1, _written.Bytes + _length), 0);
        return _written;
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_part);
}
