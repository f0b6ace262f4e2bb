namespace ShardStore.Node.Control.Archive.Objects;

/// <summary>Named objects that appear completely or not at all. Every failure is a <see cref="RepositoryException"/>.
/// Thread-safe.</summary>
internal interface IObjectStore : IDisposable
{
    /// <summary>Returns null only if the store has confirmed that the object does not exist.</summary>
    Task<byte[]?> ReadAsync(string name, CancellationToken stop);

    Task WriteAsync(string name, ArraySegment<byte> bytes, CancellationToken stop);

    /// <summary>Writes an object that changes often, and whose earlier versions are of no use.</summary>
    Task ReplaceAsync(string name, ArraySegment<byte> bytes, CancellationToken stop) => WriteAsync(name, bytes, stop);

    /// <summary>Returns false and changes nothing if the object exists.</summary>
    Task<bool> TryCreateAsync(string name, ArraySegment<byte> bytes, CancellationToken stop);

    /// <summary>Lists the names in the folder of <paramref name="limit"/> that sort before it.</summary>
    Task<List<string>> ListBeforeAsync(string limit, CancellationToken stop);

    Task DeleteAsync(string name, CancellationToken stop);
}

/// <summary>A backup repository cannot be used. The message is one line for the operator.</summary>
internal sealed class RepositoryException(string message, Exception? inner = null) : IOException(message, inner);
