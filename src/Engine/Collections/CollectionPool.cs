namespace ShardStore.Engine;

/// <summary>Lends <see cref="Collection"/> objects to a command, so that it need not allocate their buffers.</summary>
internal sealed class CollectionPool(KeyReader keys)
{
    private const int KeptMax = 3;

    private readonly List<Collection> _collections = [];
    private int _lent;

    public Collection Take()
    {
        if (_lent == _collections.Count)
            _collections.Add(new Collection(keys));
        return _collections[_lent++];
    }

    public void ReturnAll()
    {
        if (_lent > KeptMax)
            _collections.RemoveRange(KeptMax, _lent - KeptMax);
        for (_lent = Math.Min(_lent, KeptMax); _lent > 0; _lent--)
            _collections[_lent - 1].Reset();
    }
}
