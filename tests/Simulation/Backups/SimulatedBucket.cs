using System.Collections.Immutable;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Archive.Objects;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Backups;

/// <summary>An object store that is slow, refuses requests and loses replies. A request takes effect even if its node
/// has died or given up meanwhile.</summary>
internal sealed class SimulatedBucket(SimulatedWorld world)
{
    public const string Location = "bucket";
    public const long UsualDelayMicrosMax = 10_000;

    private ImmutableSortedDictionary<string, byte[]> _objects =
        ImmutableSortedDictionary.Create<string, byte[]>(StringComparer.Ordinal);

    public long DelayMicrosMax { get; set; } = UsualDelayMicrosMax;

    /// <summary>The share of the requests that are refused. As many again get no reply.</summary>
    public double FailureShare { get; set; }

    /// <summary>Without a node, every request succeeds at once.</summary>
    public Repository Open(SimulatedNode? node, Func<bool>? isCutOff = null) =>
        new(Location, new Client(this, new(node, isCutOff)), new ObjectCodec(key: null))
        {
            NewSuffix = () => $"{world.Random.NextInt64():x16}",
        };

    public SimulatedBucket Copy() => new(world) { _objects = _objects };

    private Task<T> Send<T>(Sender sender, Func<T> request, CancellationToken stop)
    {
        var node = sender.Node;
        if (node is null || stop.IsCancellationRequested)
            return node is null ? Task.FromResult(request()) : Task.FromCanceled<T>(stop);
        var (isRefused, isUnanswered) = (world.Chance(FailureShare), world.Chance(FailureShare));
        isRefused |= sender.IsCutOff?.Invoke() == true;
        var (arrivalMicros, replyMicros) = (world.Between(100, DelayMicrosMax), world.Between(100, DelayMicrosMax));
        var reply = new TaskCompletionSource<T>();
        T value = default!;
        if (!isRefused)
            world.Events.After(arrivalMicros, () => value = request());
        // The caller continues inside this event, so no other thread is involved.
        node.Later(isUnanswered ? replyMicros : arrivalMicros + replyMicros, () => node.Survives(() =>
        {
            if (isRefused || isUnanswered)
                reply.SetException(Failure(isRefused ? "requests refused" : "replies lost"));
            else
                reply.SetResult(value);
        }));
        return reply.Task;
    }

    private RepositoryException Failure(string kind)
    {
        world.Counters.Count($"fault: object store: {kind}");
        return new RepositoryException($"the object store has failed: {kind}");
    }

    private bool Put(string name, byte[] bytes, bool replaces)
    {
        if (!replaces && _objects.ContainsKey(name))
            return false;
        _objects = _objects.SetItem(name, bytes);
        return true;
    }

    private bool Delete(string name)
    {
        world.Counters.Count($"continuous backup: deleted in {Path.GetDirectoryName(name)}");
        _objects = _objects.Remove(name);
        return true;
    }

    private sealed record Sender(SimulatedNode? Node, Func<bool>? IsCutOff);

    private sealed class Client(SimulatedBucket bucket, Sender node) : IObjectStore
    {
        public Task<byte[]?> ReadAsync(string name, CancellationToken stop) =>
            bucket.Send(node, () => bucket._objects.GetValueOrDefault(name)?.ToArray(), stop);

        public Task WriteAsync(string name, ArraySegment<byte> bytes, CancellationToken stop) =>
            PutAsync(name, [.. bytes], replaces: true, stop);

        public Task<bool> TryCreateAsync(string name, ArraySegment<byte> bytes, CancellationToken stop) =>
            PutAsync(name, [.. bytes], replaces: false, stop);

        public Task<List<string>> ListBeforeAsync(string limit, CancellationToken stop) => bucket.Send(
            node,
            () => bucket._objects.Keys.Where(name => Path.GetDirectoryName(name) == Path.GetDirectoryName(limit)
                && string.CompareOrdinal(name, limit) < 0).ToList(),
            stop);

        public Task DeleteAsync(string name, CancellationToken stop) =>
            bucket.Send(node, () => bucket.Delete(name), stop);

        public void Dispose()
        {
        }

        private Task<bool> PutAsync(string name, byte[] bytes, bool replaces, CancellationToken stop) =>
            bucket.Send(node, () => bucket.Put(name, bytes, replaces), stop);
    }
}
