using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Finds the separators that keep the beginning of a removed member, in all collections that got their pages
/// before a version. It runs on a shard's leader between two entries, and only reads. Used by whichever thread uses the
/// store.</summary>
public sealed class SeparatorSweep : IRecordVisitor, IDisposable
{
    private const int KeysPerStep = 128;
    private const int LeavesPerStep = 16;
    private const int SeparatorsPerCommand = 64;
    private const int BytesPerCommand = 64 << 10;

    private readonly ShardStateMachine _shard;
    private readonly ulong _version;
    private readonly KeyReader _keys;
    private readonly Collection _collection = new();
    private readonly Queue<Head> _heads = [];
    private readonly List<byte[]> _found = [];
    private readonly List<(Head Head, int Tree, byte[] Separator)> _stale = [];

    // The key under which each collection was last queued by OnHeadStored, so that busy ones are swept only once.
    private readonly Dictionary<CollectionId, byte[]> _reportedKeys = [];
    private KeyCursor? _cursor = default(KeyCursor);
    private bool _isStarted;
    private bool _isUnconfirmed;
    private int _staleBytes;

    // The position in the first of the queued collections.
    private int _tree;
    private byte[] _from = [];

    public SeparatorSweep(ShardStateMachine shard, ulong version)
    {
        _shard = shard;
        _version = version;
        _collection.Keys = _keys = new KeyReader(shard.Store);
        shard.Keys.HeadStored += OnHeadStored;
    }

    public bool IsDone => IsSearched && _stale.Count == 0;

    /// <summary>The number of steps that have made progress.</summary>
    public long Steps { get; private set; }

    private bool IsSearched => _cursor is null && _heads.Count == 0;

    /// <summary>Does a little work, which may read from the disk. If it returns a command, that must be applied before
    /// the next step, which checks its effect.</summary>
    public Invocation? Step()
    {
        if (!_isStarted)
            Start();
        else if (_isUnconfirmed)
            Confirm();
        else if (_stale.Count >= SeparatorsPerCommand || _staleBytes >= BytesPerCommand || IsSearched)
            return _stale.Count > 0 ? BuildCommand() : null;
        else if (_heads.TryPeek(out var head))
            Search(head);
        else
            Scan(_cursor!.Value);
        return null;
    }

    public void Dispose() => _shard.Keys.HeadStored -= OnHeadStored;

    void IRecordVisitor.Visit(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (space.Kind == KeySpace.User && IdOf(key, value, (KeyType)RecordTag.Of(sequence)) is { } id)
            _heads.Enqueue(new Head(key.ToArray(), id));
    }

    private void Start()
    {
        _isStarted = true;
        FoundRecords pages = [];
        _shard.Store.FindKeys(KeySpace.Page, keysMax: 1, pages);
        if (pages.Count == 0)
            _cursor = null;
    }

    /// <summary>A scan can miss a collection that is renamed meanwhile.</summary>
    private void OnHeadStored(ReadOnlySpan<byte> key, ReadOnlySpan<byte> head, KeyType type)
    {
        if (IdOf(key, head, type) is not { } id
            || (_reportedKeys.TryGetValue(id, out var reported) && key.SequenceEqual(reported)))
            return;
        _heads.Enqueue(new Head(_reportedKeys[id] = key.ToArray(), id));
    }

    /// <summary>Returns null for a value that cannot have separators from before the version.</summary>
    private CollectionId? IdOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> head, KeyType type) =>
        type is not (KeyType.String or KeyType.List) && Collection.PageBytesOf(head) > 0
            && Collection.PagesOf(key, head).Id is var id && id.Version < _version ? id : null;

    private void Scan(KeyCursor cursor)
    {
        var next = _shard.Store.ScanKeys(cursor, KeysPerStep, this);
        _cursor = next == default ? null : next;
        Steps++;
    }

    private void Search(Head head)
    {
        // The pages that a prepared transaction will write may have other separators.
        if (_shard.Intents.HolderOf(head.Key) is not null)
            return;
        Steps++;
        if (TryOpen(head) && _tree < _collection.TreeCount)
        {
            _found.Clear();
            var next = _collection.Tree(_tree).FindStaleSeparators(_from, LeavesPerStep, _found);
            foreach (var separator in _found)
            {
                _stale.Add((head, _tree, separator));
                _staleBytes += head.Key.Length + separator.Length;
            }
            _tree += next is null ? 1 : 0;
            _from = next ?? [];
            return;
        }
        _heads.Dequeue();
        _tree = 0;
        _from = [];
    }

    private Invocation? BuildCommand()
    {
        var command = SeparatorCommand.Begin();
        var bytes = 0;
        foreach (var (head, tree, separator) in _stale.TakeWhile(_ => bytes < BytesPerCommand))
        {
            if (!TryOpen(head))
                continue;
            SeparatorCommand.Add(command, _keys.Database, head.Key, tree, separator);
            bytes += head.Key.Length + separator.Length;
        }
        _isUnconfirmed = true;
        return bytes > 0 ? command : null;
    }

    private void Confirm()
    {
        _isUnconfirmed = false;
        _stale.RemoveAll(each => !TryOpen(each.Head) || each.Tree >= _collection.TreeCount
            || !_collection.Tree(each.Tree).IsStaleSeparator(each.Separator));
        _staleBytes = _stale.Sum(each => each.Head.Key.Length + each.Separator.Length);
    }

    /// <summary>Looks in all databases, because they may have been swapped.</summary>
    private bool TryOpen(Head head)
    {
        for (var database = 0; database < Databases.CountMax; database++)
        {
            _keys.Database = database;
            if (!_keys.TryRead(head.Key) || IdOf(head.Key, _keys.Record.Value, _keys.Record.Type) != head.Id)
                continue;
            _collection.Reset();
            _collection.Load(head.Key, _keys.Record);
            return true;
        }
        _reportedKeys.Remove(head.Id);
        return false;
    }

    private readonly record struct Head(byte[] Key, CollectionId Id);
}
