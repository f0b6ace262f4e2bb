using ShardStore.Node.Control.Archive.Objects;

namespace ShardStore.Node.Control.Archive;

/// <summary>Downloads a <see cref="Blob"/>. It fetches one part ahead, starting when it is created.</summary>
internal sealed class BlobReader(Repository repository, Blob blob, CancellationToken stop)
{
    private Task<byte[]>? _next = repository.ReadAsync(blob.NameOf(0), stop);
    private ReadOnlyMemory<byte> _rest;
    private int _part;

    public bool IsAtEnd => _rest.IsEmpty && _next is null;

    /// <summary>Returns exactly that many bytes, which stay valid.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(int count)
    {
        if (count < 0 || count > blob.Bytes)
            throw TooShort();
        if (count <= _rest.Length)
            return Take(count);
        var bytes = new byte[count];
        for (var missing = bytes.AsMemory(); !missing.IsEmpty;)
        {
            if (_rest.IsEmpty)
            {
                _rest = await (_next ?? throw TooShort());
                _next = ++_part < blob.Parts ? repository.ReadAsync(blob.NameOf(_part), stop) : null;
            }
            var piece = Take(Math.Min(missing.Length, _rest.Length));
            piece.CopyTo(missing);
            missing = missing[piece.Length..];
        }
        return bytes;
    }

    private ReadOnlyMemory<byte> Take(int count)
    {
        var taken = _rest[..count];
        _rest = _rest[count..];
        return taken;
    }

    private RepositoryException TooShort() => repository.Problem(blob.Name, "is corrupt: it ends inside a record");
}
