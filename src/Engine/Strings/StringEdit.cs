using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Changes parts of a string. A short one is rewritten as a whole. A long one becomes a
/// <see cref="PagedString"/> with its first change, and stays one until it is replaced. A command that has written
/// anything must save it, and must not fail before that. SET writes no pages, because each page counts in the
/// content hash, so replacing the value would have to read all the old ones.</summary>
internal ref struct StringEdit(ShardContext context, ReadOnlySpan<byte> key)
{
    private readonly ReadOnlySpan<byte> _key = key;
    private readonly StringValue _old = StringValue.Open(context, key);
    private Span<byte> _plain;
    private PagedString? _paged;
    private int _addedBytes;
    private bool _needsPages;
    private bool _isBegun;

    public readonly int Length => _old.Length + _addedBytes;

    public readonly bool HasGrown => _addedBytes > 0;

    /// <summary>Must be called once, before the first write. It extends the string with zeros if it is shorter.
    /// </summary>
    /// <param name="bytesMin">The length that the writes need.</param>
    /// <param name="isBitmap">Bits are usually set far apart, so even a new string should not store its zeros.</param>
    public void Extend(long bytesMin, bool isBitmap)
    {
        CommandException.ThrowIf(bytesMin > context.ValueBytesMax, RespErrorText.StringTooLong);
        _addedBytes = (int)Math.Max(0, bytesMin - _old.Length);
        _needsPages = _old.Paged is not null
            || ((isBitmap ? Length : _old.Length) > PagedString.PlainBytesMax
                && Features.LongValues.IsEnabledAt(context.Level));
        if (_needsPages || !HasGrown)
            return;
        context.CheckMemory(Length);
        context.Keys.Budget.Caused.AddBytes(_addedBytes);
    }

    /// <inheritdoc cref="StringValue.CopyTo"/>
    public readonly void CopyTo(int offset, scoped Span<byte> into)
    {
        if (!_isBegun)
        {
            _old.CopyTo(offset, into);
            return;
        }
        into.Clear();
        for (int at = offset, end = Math.Min(Length, offset + into.Length); at < end;)
        {
            var run = _paged is { } paged ? paged.RunAt(at, end) : new StringRun(_plain[at..end]);
            run.Bytes.CopyTo(into[(at - offset)..]);
            at += run.Length;
        }
    }

    public void Write(int offset, scoped ReadOnlySpan<byte> bytes)
    {
        // Restores and imports append a large value in large pieces, and it will probably be read as a whole.
        Begin(bytes.Length > PagedString.LargeBlockBytes ? PagedString.LargeBlockBytes : PagedString.SmallBlockBytes);
        if (_paged is { } paged)
            paged.Write(offset, bytes);
        else
            bytes.CopyTo(_plain[offset..]);
    }

    public void Save()
    {
        Begin(PagedString.SmallBlockBytes);
        if (_paged is { } paged)
            paged.Collection.Save(_key, []);
        else
            context.Keys.Put(_key, _plain, _old.ExpireAtMs);
    }

    private void Begin(int blockBytes)
    {
        if (_isBegun)
            return;
        _isBegun = true;
        if (!_needsPages)
        {
            CopyPlain();
            return;
        }
        var paged = _old.Paged ?? Convert(blockBytes);
        paged.Length = Length;
        _paged = paged;
    }

    private readonly PagedString Convert(int blockBytes)
    {
        if (context.Keys.Budget.IsLimited && _old.Length > StoreLimits.QuickValueBytesMax)
            WorkBudget.Exceed();
        var value = _old.ReadAll();
        var collection = context.Create(_key, KeyType.PagedString);
        if (_old.Exists)
            collection.Succeed(_key, context.Keys.Record);
        return PagedString.Convert(collection, value, blockBytes);
    }

    /// <summary>A string that the same script or transaction has already written is not copied again.</summary>
    private void CopyPlain()
    {
        var isPending = context.Keys.Buffer.TryFindEditable(context.Keys.Space, _key, out var pending) && _old.Exists;
        var isInPlace = isPending && Length <= pending.Room.Length;
        _plain = isInPlace ? pending.Room[..Length] : context.Scratch(Length);
        if (!isInPlace)
            (isPending ? pending.Value : _old.ReadAll()).CopyTo(_plain);
        _plain[_old.Length..].Clear();
    }
}
