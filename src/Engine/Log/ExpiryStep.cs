using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Handles one record of an expiry entry, if it has really expired. A key or a session is deleted, and an
/// unconfirmed delivery is put back. The other records stand for the pages of a deleted collection or the expired
/// fields of a hash, some of which are deleted.</summary>
internal readonly ref struct ExpiryStep(KeySpace space, ReadOnlySpan<byte> key, int recordsOfEntry) : IEntryStep
{
    public const int DeletionsPerEntry = 256;
    public const int DeletionsMin = 8;

    private readonly ReadOnlySpan<byte> _key = key;

    public bool MayTakeLong => IsIncremental(space) || space == KeySpace.Delivery;

    public static bool IsIncremental(KeySpace space) => space.Kind is KeySpace.Page or KeySpace.Deadline;

    public bool TakesLong => false;

    public void Run(ShardContext context)
    {
        var keys = context.Keys;
        var wanted = space.Kind == KeySpace.User ? ValueRange.None : ValueRange.All;
        if (!keys.Record.TryRead(keys.Buffer, space, _key, wanted) || !keys.IsExpired(keys.Record.ExpireAtMs))
            return;
        // A transaction has validated the key, and will overwrite whatever happens to it now.
        var changedKey = space == KeySpace.Delivery ? Deliveries.KeyOfRecord(keys.Record.Value) : _key;
        if (space is not (KeySpace.Page or KeySpace.Session) && context.Intents!.HolderOf(changedKey) is not null)
            return;
        var deletionsMax = Math.Max(DeletionsMin, DeletionsPerEntry / recordsOfEntry);
        keys.Database = space.Database;
        switch (space.Kind)
        {
            case KeySpace.User:
                keys.DeleteLastRead(_key);
                keys.Events?.NotifyExpired(keys.Database, _key);
                break;
            case KeySpace.Page:
                PageReclaimer.Step(keys, _key, keys.Record.Value, deletionsMax);
                break;
            case KeySpace.Deadline when keys.TryRead(_key):
                new HashFields(context.OpenLastRead(_key), keys).DeleteExpired(_key, deletionsMax);
                context.EndCommand();
                break;
            case KeySpace.Delivery:
                Deliveries.Requeue(context, _key);
                context.EndCommand();
                break;
            default:
                keys.DeleteRecord(space, _key);
                break;
        }
    }
}
