namespace ShardStore.Engine;

/// <summary>Holds back the keyspace notifications of a command that may still be rolled back.</summary>
internal sealed class DeferredEvents(IKeyEvents target) : IKeyEvents
{
    private readonly List<(int Database, KeyEventKinds Kind, byte[]? Name, byte[] Key)> _held = [];

    public IKeyEvents Target => target;

    public bool Wants(KeyEventKinds kinds) => target.Wants(kinds);

    public void Notify(int database, KeyEventKinds kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        if (Wants(kind))
            _held.Add((database, kind, name.ToArray(), key.ToArray()));
    }

    public void NotifyExpired(int database, ReadOnlySpan<byte> key) =>
        _held.Add((database, KeyEventKinds.Expired, null, key.ToArray()));

    public void Deliver()
    {
        foreach (var (database, kind, name, key) in _held)
        {
            if (name is null)
                target.NotifyExpired(database, key);
            else
                target.Notify(database, kind, name, key);
        }
        _held.Clear();
    }

    public void Discard() => _held.Clear();
}
