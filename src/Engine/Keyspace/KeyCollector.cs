using System.Text;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Takes the live user keys of a scan that match, already as RESP.</summary>
internal sealed class KeyCollector : IRecordVisitor
{
    private readonly Keyspace _keys;
    private readonly int _source;
    private readonly byte[]? _pattern;
    private readonly byte[]? _type;
    private readonly RespWriter _found = new(1024);
    private readonly List<int> _starts = [];

    public KeyCollector(Keyspace keys, ArgumentList arguments, ScanOptions options)
    {
        (_keys, _source) = (keys, keys.Buffer.SourceOf(keys.Database));
        _type = options.TypeIndex > 0 ? arguments[options.TypeIndex].ToArray() : null;
        var pattern = options.PatternIndex > 0 ? arguments[options.PatternIndex] : "*"u8;
        _pattern = pattern.SequenceEqual("*"u8) ? null : pattern.ToArray();
    }

    public int Count => _starts.Count;

    public int Bytes => _found.Length;

    /// <summary>Only keys of this slot; -1 = all.</summary>
    public int Slot { get; init; } = -1;

    public void Visit(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (space.Kind == KeySpace.User && space.Database == _source && !_keys.Buffer.Hides(_keys.Space, key))
            Add(key, expireAtMs, sequence);
    }

    /// <summary>Takes one step through the store. The last step adds the keys that are still in the write buffer.
    /// </summary>
    public KeyCursor Scan(KeyCursor cursor, int recordsMax)
    {
        if (_keys.Buffer.IsBuffering)
            _keys.Budget.Charge((long)recordsMax * WorkBudget.Element);
        if (_source != DatabaseChange.None)
            _keys.Transaction?.Records.VisitKeys(_source, _pattern ?? [(byte)'*'], this);
        var isStored = _keys.Transaction is null && _keys.CountStored() > 0;
        cursor = isStored ? _keys.Store.ScanSpace(Databases.KeysOf(_source), cursor, recordsMax, this) : default;
        if (cursor == default)
            _keys.Buffer.VisitPending(_keys.Space, Add);
        return cursor;
    }

    public void Add(ReadOnlySpan<byte> key, long expireAtMs, ulong sequence)
    {
        if (_keys.IsExpired(expireAtMs)
            || (_type != null && !Ascii.EqualsIgnoreCase(_type, KeyTypes.Of(sequence).Name)))
            return;
        if (_pattern != null && !Glob.IsMatch(_pattern, key))
            return;
        if (Slot >= 0 && HashSlot.Of(key) != Slot)
            return;
        _starts.Add(_found.Length);
        _found.WriteBulk(key);
    }

    public void WriteTo(RespWriter reply, int countMax = int.MaxValue)
    {
        reply.WriteArrayHeader(Math.Min(Count, countMax));
        reply.WriteRaw(countMax < Count ? _found.Written[.._starts[countMax]] : _found.Written);
    }

    public void WriteOne(RespWriter reply, Random random)
    {
        if (Count == 0)
        {
            reply.WriteNull();
            return;
        }
        var place = random.Next(Count);
        var end = place + 1 < Count ? _starts[place + 1] : _found.Length;
        reply.WriteRaw(_found.Written[_starts[place]..end]);
    }
}
