using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Storage;

namespace ShardStore.Node.Control.Standby;

/// <summary>Counts what a restore reports about a store.</summary>
internal sealed class KeyCounter : IRecordVisitor
{
    private long _expired;

    public static RestoredKeys Count(IKeyValueStore store, long nowMs)
    {
        var counter = new KeyCounter();
        store.FindExpired(nowMs, int.MaxValue, counter);
        var databases = Enumerable.Range(1, Databases.CountMax).LastOrDefault(each => store.CountOf(each - 1).Keys > 0);
        return new RestoredKeys(store.KeyCount - counter._expired, counter._expired, store.LiveBytes, databases);
    }

    public void Visit(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence) =>
        _expired += space.Kind == KeySpace.User ? 1 : 0;
}
